package despatch

// KindListing is what an executor registers among its kinds that understands Stage.Files, Stage.Listing
// and Stage.Replicas. Others get one action for each file of a dataset, and none with more than 1000 files.
const KindListing = "urn:starling:data:listing-1.0"

// Listing is a page of the files of an action, with fresh tokens and signatures.
type Listing struct {
	Files []Stage `json:"files"`
	// Next is the URL of the following page, which is read like a Location with Here; empty on the last.
	Next string `json:"next,omitempty"`
}

// ShowTokens lets a page be encoded with its tokens, for the executor that holds its lease.
func (l *Listing) ShowTokens() {
	for i := range l.Files {
		l.Files[i].showTokens()
	}
}

// Replica is another place that has the same file.
type Replica struct {
	Location      string         `json:"location"`
	Authorization *Authorization `json:"authorization,omitempty"`
}

// InPlace is where a file or a directory lies on the site's file system. The executor mounts it read-only,
// once the server at Stage.Location has agreed to give its first byte.
type InPlace struct {
	Root string `json:"root"` // one of Registration.InPlace
	Path string `json:"path"` // relative to it
	// Parts take the place of Path where Root is the shared directory. No server is asked: the node has judged the input.
	Parts []InputPart `json:"parts,omitempty"`
	// Bytes is about how large it is; 0: not known.
	Bytes int64 `json:"bytes,omitzero"`
}

// MaxInPlace is how many files and directories of one session are read in place. Each is a mount, and
// container runtimes take seconds for a thousand.
const MaxInPlace = 1000

func (s *Stage) showTokens() {
	if s.Authorization != nil {
		s.Authorization.Token.shown = true
	}
	for _, r := range s.Replicas {
		if r.Authorization != nil {
			r.Authorization.Token.shown = true
		}
	}
}
