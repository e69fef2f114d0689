package ivoa

// Task runs programs one after the other in the same volumes, and sends what they have
// made to where it belongs. Its kind is our own.
type Task struct {
	Component
	Lifecycle
	// Steps are containers and processes. The first that fails ends the task, unless it
	// has IgnoreFailure.
	Steps []Executable `json:"steps,omitempty" xml:"steps>step"`
	// Results are sent once the steps have ended well.
	Results []TaskResult `json:"results,omitempty" xml:"results>result"`
	// LeaveAbove, unless it is 0, is the size in bytes above which a result isn't sent, but stays at
	// its site. Later sessions read it there: see StoreSessions.
	LeaveAbove int64 `json:"leaveAbove,omitzero"`
	// Labels are the user's own, by which sessions can be found.
	Labels map[string]string `json:"labels,omitempty"`
	// Origin is the document of another standard by which the task was asked for, so that it
	// can be shown again as it was.
	Origin Raw `json:"origin,omitempty"`
}

// FromTES reports whether the task came by way of TES, whose clients expect more of its results:
// they are sent after a failure too, links stand for their content, and wildcards may match nothing.
func (t *Task) FromTES() bool { return len(t.Origin) > 0 }

// TaskResult is a file, several files or a directory of the session's writable volumes, and
// where that is sent.
type TaskResult struct {
	// Path is absolute: "/out/table.csv"; "/out/*.fits", with the wildcards *, ? and [a-z];
	// "/out/dir/", a directory with all that is in it.
	Path string `json:"path,omitempty"`
	// ExtendedGlob says that Path also has the wildcards ** and {a,b}.
	ExtendedGlob bool `json:"extendedGlob,omitzero"`
	// Prefix is cut off the paths that wildcards match, before they are put after Location.
	Prefix string `json:"prefix,omitempty"`
	// Location is a URL. That of a directory, or of several files, ends with a slash.
	Location Location `json:"location,omitzero"`
}

// TaskStep is how far a step of a task has come, in the session's last attempt.
type TaskStep struct {
	Started Time `json:"started,omitzero"`
	Ended   Time `json:"ended,omitzero"` // absent while it runs
	// ExitCode is the program's exit status, where it had one.
	ExitCode *int64 `json:"exitCode,omitempty"`
	// Stdout and Stderr are which part it has written of the session's standard output, and
	// of its standard error. They are absent while it runs.
	Stdout *FilePart `json:"stdout,omitempty"`
	Stderr *FilePart `json:"stderr,omitempty"`
}

// FilePart is a part of a file, in bytes: from one up to, but not including, another.
type FilePart struct {
	From int64 `json:"from" wire:"always"`
	To   int64 `json:"to" wire:"always"`
}

// Workflow runs an engine, such as cwltool, which sends the steps of a workflow to any
// sites of the federation. Its kind is our own.
type Workflow struct {
	Component
	Lifecycle
	// Engine is the name of one that the site has; absent: one that takes the type.
	Engine string `json:"engine,omitempty"`
	// Type is the workflow's language: CWL, SMK. TypeVersion is that language's version.
	Type        string `json:"type,omitempty"`
	TypeVersion string `json:"typeVersion,omitempty"`
	// URL is that of the workflow, or the name of an attachment.
	URL Location `json:"url,omitzero"`
	// Parameters are the workflow's own, any JSON value.
	Parameters Raw `json:"parameters,omitempty"`
	// ParametersText is the file, in YAML or JSON, that Parameters were made from. Engines that
	// read YAML get it instead: they differ in what they make of 0123 or 2024-03-01.
	ParametersText string `json:"parametersText,omitempty"`
	// ParametersAttached says that the parameters are too large for a request, and are the files
	// ParametersFile and ParametersTextFile in the attachment "./".
	ParametersAttached bool `json:"parametersAttached,omitzero"`
	// Containers says whether steps name containers: ContainersRequired, ContainersHinted or "".
	Containers string `json:"containers,omitempty"`
	// Images are those of the containers that are required; "": one has to be built.
	Images           []string          `json:"images,omitempty" xml:"images>image"`
	Needs            WorkflowNeeds     `json:"needs,omitzero"`
	EngineParameters map[string]string `json:"engineParameters,omitempty"`
	Attachments      []Attachment      `json:"attachments,omitempty" xml:"attachments>attachment"`
	// Labels are the user's own.
	Labels map[string]string `json:"labels,omitempty"`
}

// WorkflowNeeds is what else a client has found in a workflow and its parameters.
type WorkflowNeeds struct {
	// Features are the classes of the requirements that not every engine meets.
	Features []string `json:"features,omitempty" xml:"features>feature"`
	// HintedImages are those of the containers among the hints.
	HintedImages []string `json:"hintedImages,omitempty" xml:"hintedImages>image"`
	// Data are the locations of inputs in the sites' stores. That of a directory ends with a slash.
	Data []Location `json:"data,omitempty" xml:"data>location"`
}

// UnchangedFile lists the uploads among the results of a workflow that has failed, separated by NUL.
const UnchangedFile = ".starling-unchanged"

// The files in which an engine finds a workflow's Parameters and ParametersText.
const (
	ParametersFile     = ".starling-parameters.json"
	ParametersTextFile = ".starling-parameters.yaml"
)

// MaxParameters bounds the parameters within a request, in bytes: they are handed to a program.
const MaxParameters = 100 << 10

// The values of Workflow.Containers.
const (
	ContainersRequired = "required"
	ContainersHinted   = "hinted"
)

// EngineArguments is the engine parameter whose value is a JSON array of words for the engine's
// command line, such as targets. Older nodes refuse it, as no option's name.
const EngineArguments = "--"

// Attachment is a file that lies beside the workflow.
type Attachment struct {
	// Name is a relative path: "tools/sort.cwl".
	Name string `json:"name,omitempty"`
	// Location is the URL of its content.
	Location Location `json:"location,omitzero"`
}

// LabelSRCNetJob is the label of a Task that has its job_id in SRCNet's jobs API.
const LabelSRCNetJob = "srcnet.job_id"
