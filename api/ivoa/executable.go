package ivoa

// Executable is what a session runs. The set of types is closed; a kind that
// is none of ours arrives as *UnknownExecutable.
type Executable interface {
	Base() *Component
	Life() *Lifecycle
	executable()
}

func (*DockerContainer) executable()      {}
func (*SingularityContainer) executable() {}
func (*JupyterNotebook) executable()      {}
func (*Process) executable()              {}
func (*Sequence) executable()             {}
func (*Task) executable()                 {}
func (*Workflow) executable()             {}
func (*UnknownExecutable) executable()    {}

// SingularityContainer runs a Singularity image.
type SingularityContainer struct {
	Component
	Lifecycle
	// Location is the URL of the image.
	Location string `json:"location,omitempty"`
}

// JupyterNotebook opens a notebook. All but its location is ours.
type JupyterNotebook struct {
	Component
	Lifecycle
	// Location is the URL of the notebook, or that of a file in the session:
	// "file:///work/fit.ipynb". Without one, the session's directory is shown.
	Location string `json:"location,omitempty"`
	// Image has the Jupyter that runs it; nil: the site's own does.
	Image       *DockerImage      `json:"image,omitempty"`
	Environment map[string]string `json:"environment,omitempty"`
	// Idle is an ISO 8601 duration: when no kernel has worked for so long, the session ends.
	// "PT0S": it never does for that.
	Idle string `json:"idle,omitempty"`
}

// Process runs a program that the node has; its kind is our own.
type Process struct {
	Component
	Lifecycle
	// Command is the program and its arguments; no shell reads it.
	Command     []string          `json:"command,omitempty"`
	Environment map[string]string `json:"environment,omitempty"`
	// Network has the ports at which the program wants to be reached. Others on its machine
	// have some, too: where it is to listen for port 8888, STARLING_HOST and
	// STARLING_PORT_8888 tell.
	Network *DockerNetwork `json:"network,omitempty"`
	// Requirements are the Python packages that the site installs for it, as the text of a requirements.txt.
	Requirements string        `json:"requirements,omitempty"`
	Installation *Installation `json:"installation,omitempty"`
	Setting
}

// Setting is what a program finds when it starts, and what becomes of it. It is ours:
// the schema has no such properties.
type Setting struct {
	// Stdin is the path of a file in one of the session's volumes, which the
	// program reads as its standard input: "/input/fit.py".
	Stdin string `json:"stdin,omitempty"`
	// Workdir is the directory in which the program starts, an absolute path.
	Workdir string `json:"workdir,omitempty"`
	// Stdout and Stderr are the paths of files in the session's writable volumes, to which
	// the program's standard output and error are written, too.
	Stdout string `json:"stdout,omitempty"`
	Stderr string `json:"stderr,omitempty"`
	// IgnoreFailure lets a task go on when this step has failed.
	IgnoreFailure bool `json:"ignoreFailure,omitempty"`
	// LocalFiles are the uploads in the command that give way to the files of a directory at the site.
	LocalFiles *LocalFiles `json:"localFiles,omitempty"`
}

// Sequence carries a user's own actions to an executor that understands them
// (the exposures of a telescope, say); its kind is our own.
type Sequence struct {
	Component
	Lifecycle
	// Actions are JSON values, passed on as they came.
	Actions []Raw `json:"actions,omitempty"`
}

// UnknownExecutable is an executable of a kind that this package doesn't know.
type UnknownExecutable struct {
	Component
	Lifecycle
	// Content holds all members but the common ones.
	Content Raw `json:"-" wire:"rest"`
}

// ImageDirectory is the volume in which a request brings an image file of its own.
const ImageDirectory = "/starling-image"
