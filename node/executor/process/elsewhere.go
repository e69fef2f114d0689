//go:build linux

package process

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"log/slog"
	"net/url"
	"os"
	"path/filepath"
	"strings"
	"time"

	"starling/api/despatch"
	"starling/node/executor"
	"starling/node/executor/container/rootless"
	"starling/node/executor/gang"
	"starling/node/executor/podagent"
	"starling/node/executor/shim"
	"starling/node/executor/work"
)

// A program may run on a machine that isn't its executor's, but shares the attempt's
// directory, such as a batch system's. Prepare leaves there what RunHere needs to run it as
// this backend does. What programs can have, such as a sandbox, is tried where they run.

// Files in the attempt's directory for that.
const (
	SpecFile    = "errand.json"
	begunPrefix = "begun-" // and the action, escaped
)

// errand is what RunHere needs to know, beside the attempt's state. It may hold secrets, and
// is removed when it is read.
type errand struct {
	Action     string      `json:"action"`
	Executable *Executable `json:"executable"`
	// Container is what runs instead of the executable's command; nil: nothing.
	Container *rootless.Container `json:"container,omitempty"`
	// Ports are the names of those at which users want to reach the program, at an address in one
	// of the Networks.
	Ports          []string          `json:"ports,omitempty"`
	Networks       []string          `json:"networks,omitempty"`
	Sandbox        Sandbox           `json:"sandbox"`
	Hidden         []string          `json:"hidden,omitempty"`
	Visible        []string          `json:"visible,omitempty"`
	Environment    map[string]string `json:"environment,omitempty"`
	UnshareNetwork bool              `json:"unshareNetwork,omitempty"`
	FUSE           bool              `json:"fuse,omitempty"`
	Grace          float64           `json:"graceSeconds"`
	Processes      uint64            `json:"processes"`
	Unbooked       int64             `json:"unbooked"`
	Walltime       float64           `json:"walltimeSeconds"` // 0: for ever
	// Caches is set if the directory is its user's own copy of the attempt's.
	Caches *work.Caches `json:"caches,omitempty"`
	// Seat is set if the session has several machines.
	Seat *seat `json:"seat,omitempty"`
}

// Prepare has RunHere run the program of an attempt's present run, on another machine, for at
// most so long; 0: for ever. What it returns says why that can't be.
func Prepare(a *work.Attempt, r *despatch.Run, walltime time.Duration, o Options) *despatch.Completion {
	o = o.withDefaults()
	e, container, err := read(r.Executable, o)
	if err != nil {
		return work.Failure(executor.CodeUnsupported, false, err)
	}
	if container != nil && a.Despatch.Gang != nil && o.UserDirectory != "" { // one machine could put links where another mounts
		return work.Failure(executor.CodeUnsupported, false, errors.New("a container can't run on several machines here"))
	}
	if container != nil {
		container.Store, container.Directories = filepath.Join(cmp.Or(o.UserDirectory, a.Root), work.ImagesDir), o.ImageDirectories
	}
	if err := e.take(r.Secrets); err != nil {
		return work.Failure(executor.CodeStaging, true, err)
	}
	if _, err := a.StdinFile(e.Setting); err != nil {
		return work.Failure(executor.CodeStaging, false, err)
	}
	if e.Workdir != "" && (!e.contained() || a.InVolume(e.Workdir)) {
		if _, err := a.Workdir(e.Setting); err != nil {
			return work.Failure(executor.CodeStaging, false, err)
		}
	}
	if err := clear(a.Dir, a.State.Action); err != nil {
		return work.Failure(executor.CodeInternal, true, err)
	}
	var ports []string
	if len(o.Networks) > 0 {
		wanted, _ := leads(r.Executable, o)
		for _, c := range wanted {
			ports = append(ports, c.Name)
		}
	}
	return work.Failure(executor.CodeInternal, true, writeErrands(a, errand{
		Action: a.State.Action, Executable: e, Container: container, Ports: ports, Networks: o.Networks, Sandbox: o.Sandbox, Hidden: o.Hidden, UnshareNetwork: o.UnshareNetwork,
		Grace: executor.GraceOf(a.Despatch, o.Grace).Seconds(), Processes: o.Processes, Unbooked: a.Unbooked, Walltime: walltime.Seconds(), Visible: o.Visible, Environment: o.Environment,
		FUSE: o.FUSE, Caches: a.CachesIn(o.UserDirectory),
	}, o.Gang))
}

// clear removes what the run before has left, unless this one has begun. Empty files stay of what
// is read from here: where a file is new, other machines may see for a while that there is none.
func clear(dir work.Dir, action string) error {
	if HasBegun(dir, action) {
		return nil
	}
	if err := os.Remove(dir.Join(shim.RequestFile)); err != nil && !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	return errors.Join(os.WriteFile(dir.Join(shim.ExitFile), nil, 0o600), os.WriteFile(dir.Join(ListeningFile), nil, 0o600))
}

// runCommand has the shim run the program that Prepare has left in a directory: run DIR.
const runCommand = "run"

// CopyCommand has the shim copy an input of the attempt in a directory: copy DIR.
const CopyCommand = "copy"

// Main is the process that is started as the shim, here or by a batch system; it returns its
// exit status.
func Main(args []string) int {
	if len(args) == 2 && args[0] == runCommand {
		return RunHere(args[1], []string{"/proc/self/exe", "shim"})
	}
	if len(args) > 0 && args[0] == gang.Command {
		return gang.Main(args[1:])
	}
	if len(args) > 0 && args[0] == podagent.Command {
		return podagent.Main(args[1:])
	}
	if len(args) == 2 && args[0] == containCommand {
		return rootless.Enter(args[1])
	}
	if len(args) == 2 && args[0] == CopyCommand {
		if err := work.CopyHere(context.Background(), work.Dir(args[1])); err != nil {
			fmt.Fprintln(os.Stderr, err)
			return 1
		}
		return 0
	}
	if len(args) == 2 && args[0] == AttachCommand {
		return attach(args[1])
	}
	return shim.Main(args)
}

// RunHere runs the program that Prepare has left in a directory, and returns the exit status.
// A second call, as for a batch job that was queued again, runs nothing. The command shim is
// Options.Shim.
func RunHere(dir string, command []string) int {
	closeInherited()
	at := work.Dir(dir)
	at.Refresh() // an earlier step may have run on this machine
	var task errand
	if err := at.Read(SpecFile, &task); err != nil {
		fmt.Fprintln(os.Stderr, "there is no program to start, or it was already started:", err)
		return 1
	}
	if err := ClaimStart(at, task.Action); err != nil {
		fmt.Fprintln(os.Stderr, "the program was already started:", err)
		return 1
	}
	if err := os.Remove(at.Join(SpecFile)); err != nil && !errors.Is(err, fs.ErrNotExist) {
		fmt.Fprintln(os.Stderr, err)
	}
	defer signOff(dir)
	exit, err := task.run(at, command)
	if err != nil {
		now := time.Now().UTC()
		exit = &shim.Exit{Code: shim.CodeNotExecutable, Reason: shim.ReasonUnfit, Error: err.Error(), Start: now, End: now}
		fmt.Fprintln(os.Stderr, err)
		if err := exit.Record(dir); err != nil {
			fmt.Fprintln(os.Stderr, err)
		}
	}
	return exit.Code
}

// signOff marks, in the directory of all attempts, that a program has ended.
func signOff(dir string) {
	if _, err := os.Lstat(dir); err != nil { // its parent may be a bare mount point
		return
	}
	if err := os.WriteFile(filepath.Join(filepath.Dir(dir), LastFile), []byte(filepath.Base(dir)), 0o600); err != nil {
		fmt.Fprintln(os.Stderr, "the executor will be slow to notice that the program has ended:", err)
	}
}

// LastFile is written whenever a program has ended that RunHere has run, in the directory of
// all attempts. It names the last one.
const LastFile = "last-ended"

// run runs the program on this machine.
func (e *errand) run(dir work.Dir, command []string) (*shim.Exit, error) {
	attempt, err := work.Reopen(dir, e.Action, e.Unbooked)
	if err != nil {
		return nil, err
	}
	if e.Caches != nil {
		return e.runInCopy(attempt, command)
	}
	return e.runAttempt(attempt, command)
}

func (e *errand) runAttempt(attempt *work.Attempt, command []string) (*shim.Exit, error) {
	dir := attempt.Dir
	attempt.AwaitMounts(context.Background())
	options := Options{
		Shim: command, Sandbox: e.Sandbox, Hidden: e.Hidden, Visible: e.Visible, Environment: e.Environment, UnshareNetwork: e.UnshareNetwork,
		Grace: time.Duration(e.Grace * float64(time.Second)), Processes: e.Processes, Logger: slog.New(slog.NewTextHandler(os.Stderr, nil)),
		FUSE: e.FUSE,
	}
	if e.Seat != nil {
		options.Gang, attempt.Elsewhere = e.Seat.GangOptions, true
		if err := e.Seat.meet(dir, attempt.Despatch.Gang); err != nil {
			return nil, err
		}
		if e.Seat.Rank == 0 {
			defer awaitMembers(attempt)
		}
	}
	doors, err := e.open(dir)
	if err != nil {
		return nil, err
	}
	if e.Container != nil {
		return e.contain(attempt, options, doors)
	}
	m, err := newMachine(options)
	if err != nil {
		return nil, fmt.Errorf("this machine can't run the program: %w", err)
	}
	if e.Executable.contained() && !m.Sandboxed() {
		return nil, errors.New("this machine can't run a container as a process without a sandbox")
	}
	job, err := m.order(attempt, e.Executable, nil)
	if err != nil {
		return nil, err
	}
	job.WalltimeSeconds = e.Walltime
	job.Env = append(job.Env, devices()...)
	return doors.run(job, nil)
}

// devices are the variables by which a batch system tells a program which GPUs are its own.
func devices() (all []string) {
	for _, name := range []string{"CUDA_VISIBLE_DEVICES", "ROCR_VISIBLE_DEVICES", "HIP_VISIBLE_DEVICES", "GPU_DEVICE_ORDINAL", "ZE_AFFINITY_MASK"} {
		if value, set := os.LookupEnv(name); set {
			all = append(all, name+"="+value)
		}
	}
	return all
}

// Exit reads how the program ended; nil while it hasn't, or where nobody knows.
func Exit(dir work.Dir) *shim.Exit { return exitOf(dir) }

// HasBegun reports whether a run's program was started.
func HasBegun(dir work.Dir, action string) bool {
	_, err := os.Lstat(begunMark(dir, action))
	return err == nil
}

// ClaimStart takes the one start that a run has. Unlike HasBegun it asks the file server, not this machine's cache.
func ClaimStart(dir work.Dir, action string) error {
	mark, err := os.OpenFile(begunMark(dir, action), os.O_CREATE|os.O_EXCL, 0o600)
	if err != nil {
		return err
	}
	return mark.Close()
}

// BegunFile is the name of the file that HasBegun looks for.
func BegunFile(action string) string { return begunPrefix + url.PathEscape(action) }

// IsPartOfSpec reports whether a name in an attempt's directory is one that Prepare makes for RunHere to read.
func IsPartOfSpec(name string) bool {
	return name == SpecFile || name == meetingDir || strings.HasPrefix(name, work.MemberPrefix)
}

func begunMark(dir work.Dir, action string) string {
	return dir.Join(begunPrefix + url.PathEscape(action))
}

// Request asks the shim of a program that runs on another machine for something. Whoever has
// the job there sends it shim.RequestSignal then.
func Request(dir work.Dir, r shim.Request) error { return dir.Write(shim.RequestFile, r) }
