package despatch

// KindChanges is what an executor registers among its kinds that understands Volume.Copy, Despatch.Tracked and Stage.Layer.
const KindChanges = "urn:starling:data:changes-1.0"

// A layer is a tar archive of what some jobs have changed in their working directory. First comes the list of
// changes of each job, then the files of all. ATTEMPT is the job's UUID, a dot and the number of its attempt.
const (
	LayerLists = "changes" // changes/ATTEMPT/NAME, with what messages call the job, escaped as in a URL
	LayerFiles = "files"   // files/ATTEMPT/PATH
)
