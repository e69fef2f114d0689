package despatch

import (
	"encoding/json/jsontext"
	"time"

	"starling/federation/identity"
)

// Despatch hands one attempt at a session to an executor.
type Despatch struct {
	HistoryRef     string         `json:"historyRef"` // names this attempt in every report
	Fence          uint64         `json:"fence"`      // goes into every report
	Attempt        int            `json:"attempt"`    // 1 for the first
	Lease          Lease          `json:"lease"`
	Session        SessionRef     `json:"session"`
	Identification Identification `json:"identification"`
	// Resources is what is booked for the session, and all that it may use.
	Resources Capacity `json:"resources"`
	// Attributes are what the machine must have, by name: any one of the values of each, as
	// the executor has registered them. Names that the user doesn't care about are absent.
	Attributes map[string][]string `json:"attributes,omitempty"`
	// Queue is where the site's policy has a batch system do it.
	Queue Queue `json:"queue,omitzero"`
	// WalltimeSeconds is how long the run action may take; the broker orders a
	// stop when it has passed. The answer to a report may replace it.
	WalltimeSeconds float64 `json:"walltimeSeconds"`
	// RunAfterSeconds is how long after the despatch the first run action may begin at the earliest. Inputs are staged
	// meanwhile. It is no instant, so that the executor's clock doesn't matter.
	RunAfterSeconds float64 `json:"runAfterSeconds,omitzero"`
	// GraceSeconds is how long the site lets a program go on after SIGTERM; 0: the node doesn't say.
	GraceSeconds float64 `json:"graceSeconds,omitzero"`
	// Serial counts the node's despatches, and one for several machines as so many. Executors derive from it what must
	// differ between jobs that share a directory, such as process ids. 0: the node doesn't say.
	Serial uint32 `json:"serial,omitzero"`
	// Storage are the session's storage resources; their sizes are part of
	// Resources.Storage.
	Storage  []Storage `json:"storage,omitempty"`
	Sequence []Action  `json:"sequence"`
	// Delivered are paths of the session whose content the node sends on. What was staged there
	// is a result, also where the program has not changed it.
	Delivered []string `json:"delivered,omitempty"`
	// Tracked is a directory of the session that later ones may inherit. Its changes go into Manifest.Changes.
	Tracked string `json:"tracked,omitempty"`
	// Joins says that the job reads the results of several jobs of its layers. Paths that conflict are then left out, and named.
	Joins bool `json:"joins,omitzero"`
	// Shared says that the node reads the attempt's files where they lie, in the shared directory: send none, and
	// report their locations.
	Shared bool `json:"shared,omitzero"`
	// Gang is set for a session on several machines.
	Gang *Gang `json:"gang,omitempty"`
	// Checkpoint is set for executors that have registered Checkpoints.
	Checkpoint *Checkpoint `json:"checkpoint,omitempty"`
	// Trace is that of the request which accepted the session. Who can sends it with
	// every report: traceparent: 00-TRACE-SPAN-00, with 16 digits of its own for SPAN.
	Trace identity.Trace `json:"trace,omitempty"`
	// Span is the part of that trace which the node has recorded for this despatch:
	// spans of the executor's own go below it. "": the node records none of it.
	Span identity.Span `json:"span,omitempty"`
}

// Lease is how long the broker waits for the next report before it takes the
// attempt for lost.
type Lease struct {
	Seconds int       `json:"seconds"`
	Expires time.Time `json:"expires"`
}

// SessionRef names the session of an attempt.
type SessionRef struct {
	UUID string `json:"uuid"`
	URL  string `json:"url,omitempty"`
	// PartOf is the UUID of its array or workflow, if it has one.
	PartOf string `json:"partOf,omitempty"`
}

// Identification names everybody that an attempt is done for. The group is the
// request that the session comes from: its id is the offer set's, its name that
// which the user gave it. Who is not known is absent.
type Identification struct {
	TAG       Name `json:"tag,omitzero"`
	Programme Name `json:"programme,omitzero"`
	Proposal  Name `json:"proposal,omitzero"`
	User      Name `json:"user,omitzero"`
	Group     Name `json:"group,omitzero"`
}

// Name is an id and what people call it.
type Name struct {
	ID   string `json:"id"`
	Name string `json:"name,omitempty"`
}

// The kinds of action that a broker puts into a sequence. The actions of a
// user's own sequence (urn:starling:executable:sequence-1.0) have the kinds that
// she gives them, which are any others, and ActionOwn where she gives none.
const (
	ActionStageData = "stage-data" // fetch Stage.Location into the work area
	ActionRun       = "run"        // run Run.Executable
	ActionSave      = "save"       // list the files of the Run's writable volumes
	ActionRelease   = "release"    // remove staged data and all that is not kept
	ActionOwn       = "action"     // do what Value says
)

// Action is one step of a sequence, done in order.
type Action struct {
	ID    string `json:"id"`
	Kind  string `json:"kind"`
	Stage *Stage `json:"stage,omitempty"` // of a stage-data action
	Run   *Run   `json:"run,omitempty"`   // of a run action, of which a task has several
	// Value is a user's own action, a JSON object handed over verbatim.
	Value jsontext.Value `json:"value,omitempty"`
}

// Stage says what to fetch and where to put it.
type Stage struct {
	Data string `json:"data"` // the UUID of the data resource
	Name string `json:"name,omitempty"`
	// Kind is the data resource's kind; Location its URL where it is a simple one, or
	// where the node knows one of the replica that it has chosen.
	Kind     string `json:"kind"`
	Location string `json:"location,omitempty"`
	SHA256   string `json:"sha256,omitempty"` // hexadecimal; empty: not known
	Bytes    int64  `json:"bytes,omitzero"`   // 0: not known
	// Checksums are what else is known of the content, in hexadecimal digits, by
	// algorithm: adler32, md5, sha1, sha512. Only executors with KindChecksums get
	// data that have any, or those that register the kind of the data itself.
	Checksums map[string]string `json:"checksums,omitempty"`
	// Authorization is what its server wants to see; nil: nothing.
	Authorization *Authorization `json:"authorization,omitempty"`
	// Here says that Location is the node's own, for a file that the user has sent, and
	// wants to see the executor's token. Executors get such work that register the
	// scheme SchemeSent.
	Here bool `json:"here,omitzero"`
	// Unpack says that the file is a tar archive of a directory, whose content is to
	// be put into Path, with modes, times and symbolic links.
	Unpack bool `json:"unpack,omitzero"`
	// Layer says that the archive has earlier jobs' changes to the Tracked directory. Layers are applied in their
	// order, after all other data.
	Layer bool `json:"layer,omitzero"`
	// WorkLinks is a pattern, relative to Path, of the links (ivoa.WorkLink) in an archive of results. Remove them
	// unless the job names them.
	WorkLinks string `json:"workLinks,omitempty"`
	// Path is where the data is to be mounted, Mode how; an absolute path
	// within the session. A file is put below it under its own name.
	Path string `json:"path"`
	Mode string `json:"mode,omitempty"`
	// File is what the file is called there, where that isn't the last part of Location.
	// Only executors with KindTask get data that have a name of their own.
	File string `json:"file,omitempty"`

	// Files is how many files a dataset has, if the action is for all of them. It has no Location then.
	Files int `json:"files,omitzero"`
	// Listing is the URL of a Listing that begins with this file, or the dataset's first. Read it again
	// when a token has expired.
	Listing string `json:"listing,omitempty"`
	// Replicas are tried in order if Location fails.
	Replicas []Replica `json:"replicas,omitempty"`
	// InPlace says that the file is to be mounted instead of fetched; in a volume with Copy, that it may be cloned.
	InPlace *InPlace `json:"inPlace,omitempty"`
}

// SchemeSent is what an executor registers among its schemes that understands
// Stage.Here and Stage.Unpack.
const SchemeSent = "starling"

// Run says what to run.
type Run struct {
	// Executable is the IVOA executable as the user wrote it.
	Executable jsontext.Value `json:"executable"`
	Volumes    []Volume       `json:"volumes,omitempty"`
	// Step is which of a task's steps it is, from 1; 0: what runs is no task.
	Step int `json:"step,omitzero"`
	// Authorization is what the service wants to see that runs the program as its user; nil:
	// there is none that does. Executors with KindRunToken get it.
	Authorization *Authorization `json:"authorization,omitempty"`
	// Secrets are further variables of the program's environment, which nobody else may
	// read. They are kept in memory only, as an Authorization is. Only executors that register
	// Engines or Jupyter get any.
	Secrets map[string]Token `json:"secrets,omitempty"`
}

// Modes of a volume.
const (
	ReadOnly  = "READONLY"
	ReadWrite = "READWRITE"
)

// Volume is a place in the session where data or storage appears.
type Volume struct {
	Path string `json:"path"` // absolute within the session
	Mode string `json:"mode"` // READONLY or READWRITE
	Name string `json:"name,omitempty"`
	// Storage is the id of the storage resource that is mounted; empty where
	// that is data.
	Storage string `json:"storage,omitempty"`
	// Live is the directory that is mounted itself; nil where that is data, or storage.
	Live *Live `json:"live,omitempty"`
	// Copy says that a READWRITE volume holds copies of inputs. Each file or directory at its top is a result, whole,
	// if the program has changed any of it. Only executors with KindChanges get such volumes.
	Copy bool `json:"copy,omitzero"`
}

// Reasons counts why nothing was despatched, by reason.
type Reasons map[string]int

// The reasons of a 204.
const (
	ReasonNotYet        = "not-yet"
	ReasonTooLarge      = "too-large"
	ReasonWrongKind     = "wrong-kind"
	ReasonOutsideWindow = "outside-window"
	ReasonVetoed        = "vetoed"
	ReasonSignedOff     = "signed-off" // it registers before it asks for work again
)

// KindAlias is what an executor registers among its kinds that honours ivoa.AliasVariable.
const KindAlias = "urn:starling:data:alias-1.0"
