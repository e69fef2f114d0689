package process

import (
	"cmp"
	"log/slog"
	"time"

	"starling/node/data/transfer"
	"starling/node/executor/container/rootless"
	"starling/node/executor/gpu"
	"starling/node/executor/work"
)

// Sandbox says whether programs run in bubblewrap.
type Sandbox string

// The values of Sandbox.
const (
	SandboxAuto     Sandbox = "auto"     // where it is installed; New is an error if it doesn't work
	SandboxTry      Sandbox = "try"      // where it is installed and works
	SandboxOff      Sandbox = "off"      // never
	SandboxRequired Sandbox = "required" // always; New is an error if it isn't installed
)

// Kind is the executable kind that this backend runs.
const Kind = "urn:starling:executable:process-1.0"

// KindContainer is that of containers, which run here if their image is one of Options.Images.
const KindContainer = "https://www.purl.org/ivoa.net/Calycopis-openapi/schema/v1.0/kinds/executable/docker-container.yaml"

// Options says how a Backend works; each zero value but those of Root, Shim and
// Stager means the default.
type Options struct {
	// Root is the directory of everything, DATA/work. One backend has it at a
	// time.
	Root string
	// Attempts is the work area's directory in the site's shared one; "": it has none.
	Attempts string
	// Shim starts shim.Main: the arguments of a command, the first a path.
	// {"/proc/self/exe", "shim"} is this same program. The program's first argument must be "shim".
	Shim []string
	// Stager fetches data.
	Stager *transfer.Stager

	Sandbox Sandbox // auto
	// GPUs are those of the machine, each for one program at a time. nil: it isn't known which
	// there are, and who has booked any sees them all.
	GPUs *gpu.Pool
	// UserDirectory is for Prepare: the program runs as its user, in a copy of its directory below this one.
	UserDirectory string
	// Hidden are paths that sandboxed programs don't see although they lie in
	// the system, such as the node's own configuration.
	Hidden []string
	// Visible are more directories that sandboxed programs and containers see, read-only: /cvmfs.
	Visible []string
	// FUSE gives sandboxed programs /dev/fuse.
	FUSE bool
	// Environment has the site's defaults for the variables of programs.
	Environment map[string]string
	// ImageDirectories are where the site has images for Containers.
	ImageDirectories []string
	// Images are patterns of the names of images for which this machine stands: the commands
	// of their containers run here, in the sandbox. Without one there are none.
	Images []string
	// Containers says what runs containers where Prepare's programs run; "": they run only if
	// their image is one of Images.
	Containers rootless.Runtime
	// Networks are where the machines on which Prepare's programs run have addresses at which
	// users reach them, as outbound.ParseRange reads them. Without any, nobody reaches them.
	Networks []string
	// Python says how requirements are installed. New finds out its Version.
	Python work.Python
	// Host is the address of this machine at which programs listen for users: 127.0.0.1.
	Host string
	// Gang says how sessions on several machines are connected.
	Gang GangOptions
	// UnshareNetwork takes the network from sandboxed programs.
	UnshareNetwork bool
	// LowerPriority runs programs at a lower CPU priority than this process.
	LowerPriority bool
	// Grace is how long a program has between SIGTERM and SIGKILL: the site's.
	Grace time.Duration
	// Processes limits how many processes the node's user may have while a
	// program of ours starts another: 4096. It doesn't bind root.
	Processes uint64
	// Unbooked and Retention are the work area's: 1 GiB and 7 days.
	Unbooked  int64
	Retention time.Duration
	Logger    *slog.Logger
}

// GangOptions say how the machines of one session reach each other.
type GangOptions struct {
	// Networks are where they have their addresses, as outbound.ParseRange reads them.
	Networks []string `json:"networks,omitempty"`
	// Open says that programs use these networks themselves, instead of a private one.
	Open bool `json:"open,omitempty"`
}

func (o Options) withDefaults() Options {
	o.Sandbox = cmp.Or(o.Sandbox, SandboxAuto)
	o.Host = cmp.Or(o.Host, Host)
	o.Processes = cmp.Or(o.Processes, 4096)
	o.Logger = cmp.Or(o.Logger, slog.Default())
	return o
}
