//go:build linux

package process

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"path/filepath"
	"slices"
	"strings"

	"golang.org/x/sys/unix"

	"starling/node/executor"
	"starling/node/executor/gpu"
	"starling/node/executor/shim"
	"starling/node/executor/shim/join"
	"starling/node/executor/work"
)

// machine is what programs get on the machine where this process runs: a sandbox, a view of
// their own, or neither.
type machine struct {
	options Options
	sandbox *sandbox
	nice    *int // programs are; nil: as this process is
	views   bool // without a sandbox, programs have a view of their own all the same
}

const (
	// nicerBy is added to the niceness of programs. With 5, a program took seconds to start beside
	// 60 busy ones.
	nicerBy = 15
	maxNice = 19
)

// newMachine tries what works here.
func newMachine(o Options) (machine, error) {
	m := machine{options: o}
	if o.LowerPriority {
		nice := min(max(shim.Niceness(), 0)+nicerBy, maxNice)
		m.nice = &nice
	}
	var err error
	if m.sandbox, err = newSandbox(o); err != nil || m.sandbox != nil {
		return m, err
	}
	if err := canView(o.Shim); err != nil {
		o.Logger.Warn("programs find their volumes in STARLING_INPUT and STARLING_OUTPUT, but not at /input and /output", "error", err)
		return m, nil
	}
	m.views = true
	return m, nil
}

// Sandboxed reports whether programs run in bubblewrap.
func (m machine) Sandboxed() bool { return m.sandbox != nil }

// SamePaths reports whether programs find their volumes at the same paths as in a
// container.
func (m machine) SamePaths() bool { return m.sandbox != nil || m.views }

// order is what the shim is told, to run an attempt's program. Where it isn't known which GPUs
// are the attempt's, all of the machine's may be.
func (m machine) order(a *work.Attempt, e *Executable, gpus []gpu.GPU) (*shim.Job, error) {
	stdin, err := a.StdinFile(e.Setting)
	if err != nil {
		return nil, err
	}
	if err := clearMountPoints(a.Dir, m.options.Visible); err != nil {
		return nil, err
	}
	workdir, made := a.Dir.Work(), ""
	if e.contained() && !a.InVolume(e.Workdir) {
		made = e.Workdir // within the sandbox
		if err := makeWithin(a.Dir, made); err != nil {
			return nil, err
		}
	} else if e.Workdir != "" {
		if workdir, err = a.Workdir(e.Setting); err != nil {
			return nil, err
		}
	}
	if err := a.WriteHints(); err != nil {
		return nil, unfitError{err}
	}
	order := m.options.limits(a)
	order.Stdin, order.Nice = stdin, m.nice
	order.Unprivileged = m.views || m.sandbox != nil && !m.sandbox.setuid
	var devices []string
	if a.Despatch.Resources.GPUs > 0 {
		devices = gpu.Devices(gpus)
	}
	argv, cwd := work.Strings(e.Command), cmp.Or(e.Workdir, home)
	order.Shell = &shim.Shell{Shim: m.options.Shim, Cwd: cwd}
	switch {
	case m.sandbox != nil:
		profile, err := amendProfile(a, argv)
		if err != nil {
			return nil, unfitError{err}
		}
		a.WarnOfOtherPlatform()
		env := m.environment(a, e, home, "/tmp")
		order.Argv, order.Env = m.sandbox.wrap(a, order.Memory, slices.Concat(gpuAccess(devices), profile, a.PackageMounts()), made, cwd, env, argv)
		order.Shell.Env = append(loaderVariables(env), "PWD="+cwd) // bubblewrap sets it
		order.Serial = a.Serial()
		if len(a.Mounts.Live()) > 0 && unix.Access(join.LastPIDFile, unix.W_OK) != nil {
			a.WarnOfEqualPIDs(errors.New("the executor can't write " + join.LastPIDFile))
		}
		order.Depth, order.InitWaits, order.Tmpfs = 2, true, []string{"/"}
		if !a.InVolume(sharedMemory) {
			order.Tmpfs = append(order.Tmpfs, sharedMemory)
		}
	case a.State.Packages != "":
		return nil, unfitError{errors.New("this machine has no sandbox, which Python requirements need")}
	case m.views:
		order.View, order.Env = true, m.environment(a, e, home, tmp(a))
		order.Argv = viewOf(a, cwd).Command(m.options.Shim, argv)
	default:
		order.Argv, order.Env = argv, m.environment(a, e, a.Dir.Work(), a.Dir.Tmp())
		order.Cwd, order.Shell.Cwd = workdir, workdir
	}
	if a.Despatch.Gang != nil {
		if err := m.joinGang(a, order, len(argv)); err != nil {
			return nil, unfitError{err}
		}
	}
	if live := a.Mounts.Live(); len(live) > 0 || len(a.State.Placed) > 0 {
		err = m.place(a, order, live)
	}
	order.UnrootAt = m.sandbox.unrootAt(order.Argv)
	if len(gpus) > 0 { // whatever the user says: the machine's others are others'
		order.Env = slices.DeleteFunc(order.Env, func(v string) bool { return strings.HasPrefix(v, gpu.VisibleVariable+"=") })
		order.Env = append(order.Env, gpu.VisibleVariable+"="+gpu.Visible(gpus))
	}
	return order, err
}

// limits are a job's, without its program. There is no RLIMIT_FSIZE: it kills the process that
// passes it, and only that one's parent knows, so a script would go on with a truncated file.
// The storage is measured instead (work.Attempt.Watch).
func (o Options) limits(a *work.Attempt) *shim.Job {
	return &shim.Job{
		Dir:             string(a.Dir),
		Cwd:             a.Dir.Work(),
		Memory:          uint64(max(0, a.Despatch.Resources.Memory)) << 30,
		Processes:       o.Processes,
		WalltimeSeconds: left(a, a.State.Walltime()),
		GraceSeconds:    executor.GraceOf(a.Despatch, o.Grace).Seconds(),
	}
}

// tmp is where a program with a view of its own finds a directory for temporary files: its own,
// unless a volume hides that.
func tmp(a *work.Attempt) string {
	if _, alias := a.Alias(); a.InVolume(a.Dir.Tmp()) || alias != "" && strings.HasPrefix(a.Dir.Tmp(), alias+"/") {
		return "/tmp"
	}
	return a.Dir.Tmp()
}

// left is what earlier runs have left of a walltime, in seconds; 0: for ever.
func left(a *work.Attempt, walltime float64) float64 {
	const least = 0.001
	if walltime <= 0 {
		return 0
	}
	return max(least, walltime-a.Steps.Spent().Seconds())
}

// place has a program find directories that others have, too, and the inputs that it reads in place.
func (m machine) place(a *work.Attempt, order *shim.Job, live work.Mounts) error {
	if !m.SamePaths() {
		return errors.New("directories can't be mounted on this machine")
	}
	var places []shim.Place
	for _, v := range live {
		for _, inner := range a.Mounts {
			if strings.HasPrefix(inner.Path, v.Path+"/") { // it would be looked for where any job can put a link
				return fmt.Errorf("volume /%s is inside the shared directory /%s: mount it elsewhere", inner.Path, v.Path)
			}
		}
		places = append(places, shim.Place{Root: v.Live.Root, Path: v.Live.Path, At: filepath.Join(a.Dir.Work(), v.Path)})
	}
	for _, p := range a.State.Placed {
		places = append(places, shim.Place{Root: p.Root, Path: p.Path, At: filepath.Join(a.Dir.Work(), p.At), ReadOnly: true})
	}
	argv, err := shim.Placed(m.options.Shim, string(a.Dir), places, order.View, order.Argv)
	order.Argv, order.View = argv, true
	return err
}

// systemPath is where programs are looked for.
const systemPath = "/usr/local/bin:/usr/bin:/bin"

// environment is a program's whole environment.
func (m machine) environment(a *work.Attempt, e *Executable, home, tmp string) []string {
	volumes := "/"
	if !m.SamePaths() {
		volumes = a.Dir.Work()
	}
	defaults := map[string]string{"PATH": systemPath, "HOME": home, "TMPDIR": tmp}
	maps.Copy(defaults, m.options.Environment)
	all, hints := a.Environment(volumes, defaults, e.Environment), a.Dir.Hints()
	if m.Sandboxed() {
		hints = hintsPath
	}
	return append(all, work.HintVariables(all, hints)...)
}
