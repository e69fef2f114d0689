//go:build linux

package view

import (
	"errors"
	"io/fs"
	"os"
	"slices"
	"syscall"
)

// View is all of the machine's files, with some directories at other paths. It hides
// nothing; that is for a sandbox.
type View struct {
	Binds []Bind // the outer before the inner
	Cwd   string
}

// Bind is a directory of the machine at another path.
type Bind struct {
	From, To string
	ReadOnly bool
}

// The command line is: shim enter CWD [ro|rw FROM TO]... -- PROGRAM [ARGUMENT...].
const (
	enterCommand = "enter"
	readOnly     = "ro"
	readWrite    = "rw"
)

// Command is the command that runs argv in the view. shim is the command that starts a shim.
// Start it with shim.Namespaces.
func (v View) Command(shim, argv []string) []string {
	args := []string{enterCommand, v.Cwd}
	for _, b := range v.Binds {
		mode := readWrite
		if b.ReadOnly {
			mode = readOnly
		}
		args = append(args, mode, b.From, b.To)
	}
	return slices.Concat(shim, args, []string{"--"}, argv)
}

// parse reads the arguments after "enter".
func parse(args []string) (v View, argv []string, err error) {
	if len(args) > 0 {
		v.Cwd, args = args[0], args[1:]
	}
	for len(args) >= 3 && (args[0] == readOnly || args[0] == readWrite) {
		v.Binds = append(v.Binds, Bind{From: args[1], To: args[2], ReadOnly: args[0] == readOnly})
		args = args[3:]
	}
	if len(args) < 2 || args[0] != "--" {
		return View{}, nil, errors.New("expected a view and a program")
	}
	return v, args[1:], nil
}

// init runs on the process's first thread, which has the shim's PR_SET_PDEATHSIG.
func init() {
	if len(os.Args) < 3 || os.Args[1] != "shim" {
		return
	}
	switch os.Args[2] {
	case enterCommand:
		os.Exit(enter(os.Args[3:]))
	case unrootCommand:
		os.Exit(fail("the sandbox can't be started: ", unroot(os.Args[3:]), codeNotExecutable))
	}
}

// Exit codes of a program that couldn't be started, as shells have them.
const (
	codeNotExecutable = 126
	codeNotFound      = 127
)

// CannotStart begins the last line of stderr of a program that isn't there or can't be run.
const CannotStart = "the program can't be started: "

// Options of prctl that package syscall lacks.
const (
	prSetNoNewPrivs      = 38
	prCapAmbient         = 47
	prCapAmbientClearAll = 4
)

// enter makes the view and execs the program. If that fails, it returns an exit code.
func enter(args []string) int {
	v, argv, err := parse(args)
	if err == nil {
		err = v.mount()
	}
	if err != nil {
		return fail("the job's directories can't be made visible to the program: ", err, codeNotExecutable)
	}
	_ = prctl(prCapAmbient, prCapAmbientClearAll)
	_ = prctl(syscall.PR_SET_PDEATHSIG, uintptr(syscall.SIGKILL))
	// A setuid program would trust the view's files, such as a user's own /etc/passwd.
	if os.Getuid() != 0 {
		if err := prctl(prSetNoNewPrivs, 1); err != nil {
			return fail("the program can't be prevented from gaining privileges: ", err, codeNotExecutable)
		}
	}
	file, err := LookPath(argv[0], v.Cwd, os.Getenv("PATH"))
	if err == nil {
		err = wrap("run", argv[0], syscall.Exec(file, argv, os.Environ()))
	}
	if errors.Is(err, fs.ErrNotExist) {
		return fail(CannotStart, err, codeNotFound)
	}
	return fail(CannotStart, err, codeNotExecutable)
}

func fail(message string, err error, code int) int {
	_, _ = os.Stderr.WriteString(message + err.Error() + "\n")
	return code
}

// wrap adds an operation and its path to an error, unless that is nil.
func wrap(op, path string, err error) error {
	if err == nil {
		return nil
	}
	return &fs.PathError{Op: op, Path: path, Err: err}
}

func prctl(option, value uintptr) error {
	if _, _, errno := syscall.RawSyscall6(syscall.SYS_PRCTL, option, value, 0, 0, 0, 0); errno != 0 {
		return errno
	}
	return nil
}
