//go:build linux

package sandbox

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strings"

	"golang.org/x/sys/unix"
)

// Program is a program that is to run in a sandbox.
type Program struct {
	// Command is bubblewrap's command line, and Env the environment that it would be given.
	Command []string
	Env     []string
	// Processes limits how many the program's user may have; 0 is no other limit than this process's.
	Processes uint64
}

// New makes a sandbox. Start it. What can't be made so may be for bubblewrap to make, or to refuse.
func New(p Program) (*Sandbox, error) {
	s, err := p.sandbox()
	if err != nil {
		return nil, fmt.Errorf("%w: %w", ErrNotMade, err)
	}
	return s, nil
}

func (p Program) sandbox() (*Sandbox, error) {
	b := &builder{Program: p, made: map[string]bool{}, env: map[string]string{}, private: unix.CLONE_NEWNS}
	for _, variable := range p.Env {
		name, value, _ := strings.Cut(variable, "=")
		b.env[name] = value
	}
	if err := b.read(p.Command[1:]); err != nil {
		return nil, err
	}
	user := os.Getuid() != 0
	b.build(user)
	s, err := b.pack(b.argv)
	if err != nil {
		return nil, err
	}
	if user {
		s.Depth++
	} else {
		s.namespaces = uintptr(b.private)
	}
	return s, nil
}

// builder makes the list of calls for a command line.
type builder struct {
	Program
	list
	private uint64            // the namespaces, as clone takes them
	mounts  []func()          // that make what the program sees, in their order
	dirs    []string          // to be made in that
	made    map[string]bool   // directories that are there
	env     map[string]string // of the program
	size    string            // of the next --tmpfs, in bytes; "": the kernel's default
	cwd     string
	argv    []string
}

var errUnknown = errors.New("only bubblewrap knows this option")

// read reads bubblewrap's options, as far as programs here are run with them.
func (b *builder) read(args []string) error {
	for len(args) > 0 {
		option := args[0]
		count, known := options[option]
		if !known || len(args) <= count {
			return fmt.Errorf("%w: %s", errUnknown, option)
		}
		values := args[1 : 1+count]
		args = args[1+count:]
		switch option {
		case "--die-with-parent": // all do
		case "--unshare-pid":
			b.private |= unix.CLONE_NEWPID
		case "--unshare-ipc":
			b.private |= unix.CLONE_NEWIPC
		case "--unshare-net":
			b.private |= unix.CLONE_NEWNET
		case "--cap-drop":
			if values[0] != "ALL" {
				return fmt.Errorf("%w: %s %s", errUnknown, option, values[0])
			}
		case "--setenv":
			b.env[values[0]] = values[1]
		case "--unsetenv":
			delete(b.env, values[0])
		case "--size":
			b.size = values[0]
		case "--chdir":
			b.cwd = values[0]
		case "--":
			b.argv, args = args, nil
		default:
			if err := b.mount(option, values); err != nil {
				return err
			}
		}
	}
	if len(b.argv) == 0 || b.cwd == "" || b.private&unix.CLONE_NEWPID == 0 {
		return errors.New("the command line has no program, no directory for it or no PID namespace")
	}
	return nil
}

// options are those that are known, with the number of their values.
var options = map[string]int{
	"--die-with-parent": 0, "--unshare-pid": 0, "--unshare-ipc": 0, "--unshare-net": 0, "--cap-drop": 1,
	"--symlink": 2, "--ro-bind": 2, "--ro-bind-try": 2, "--bind": 2, "--dev-bind-try": 2,
	"--size": 1, "--tmpfs": 1, "--remount-ro": 1, "--proc": 1, "--dev": 1, "--dir": 1,
	"--setenv": 2, "--unsetenv": 1, "--chdir": 1, "--": 0,
}

// mount reads an option that says what the program sees.
func (b *builder) mount(option string, values []string) error {
	to := filepath.Clean(values[len(values)-1])
	if !filepath.IsAbs(to) {
		return fmt.Errorf("%s %s: it needs an absolute path", option, to)
	}
	var show func()
	switch option {
	case "--symlink":
		show = func() { b.symlink(values[0], to) }
	case "--tmpfs":
		size := b.size
		b.size = ""
		show = func() { b.tmpfs(to, size) }
	case "--remount-ro":
		show = func() { b.remountReadOnly(to) }
	case "--proc":
		show = func() { b.proc(to) }
	case "--dev":
		show = func() { b.dev(to) }
	case "--dir":
		b.dirs = append(b.dirs, to)
		return nil
	default:
		from, err := filepath.EvalSymlinks(values[0]) // links lead elsewhere when the root has changed
		if errors.Is(err, fs.ErrNotExist) && strings.HasSuffix(option, "-try") {
			return nil
		}
		if err != nil {
			return err
		}
		info, err := os.Lstat(from)
		if err != nil {
			return err
		}
		attributes := uint64(unix.MOUNT_ATTR_NOSUID | unix.MOUNT_ATTR_NODEV)
		switch {
		case strings.HasPrefix(option, "--ro-"):
			attributes |= unix.MOUNT_ATTR_RDONLY
		case strings.HasPrefix(option, "--dev-"):
			attributes = unix.MOUNT_ATTR_NOSUID
		}
		show = func() { b.bind(machine+from, to, info.IsDir(), attributes) }
	}
	b.mounts = append(b.mounts, show)
	return nil
}

// build makes the list. A user may have namespaces only within one for users.
func (b *builder) build(user bool) {
	b.add("take a name", unix.SYS_PRCTL, unix.PR_SET_NAME, b.text("sandbox"))
	b.add("keep the report", unix.SYS_FCNTL, reportFD, unix.F_SETFD, unix.FD_CLOEXEC)
	b.add("close all other files", unix.SYS_CLOSE_RANGE, reportFD+1, uint64(^uint32(0)), 0)
	b.add("give up new privileges", unix.SYS_PRCTL, unix.PR_SET_NO_NEW_PRIVS, 1)
	if user {
		// The process that is started with such a namespace would be a copy of this one (see
		// syscall.SysProcAttr), so another makes it, and stays outside.
		b.add("make namespaces", unix.SYS_CLONE, b.private|unix.CLONE_NEWUSER|uint64(unix.SIGCHLD))
	}
	b.add("die with the parent", unix.SYS_PRCTL, unix.PR_SET_PDEATHSIG, uint64(unix.SIGKILL))
	if user {
		b.identify(0, os.Getuid(), 0, os.Getgid()) // devpts wants a root
	}
	if b.private&unix.CLONE_NEWNET != 0 {
		b.loopback()
	}
	b.root()
	if user {
		b.add("give up the mounts", unix.SYS_UNSHARE, unix.CLONE_NEWUSER)
		b.identify(os.Getuid(), 0, os.Getgid(), 0)
	}
	b.renounce()
	b.add("change to "+b.cwd, unix.SYS_CHDIR, b.text(b.cwd))
	b.env["PWD"] = b.cwd
	// Else the program could tell the shim, by this process's open file, that it was never started.
	b.add("keep this process from the program", unix.SYS_PRCTL, unix.PR_SET_DUMPABLE, 0)
	// The program's process borrows the memory of the sandbox's first until it has its own.
	b.add("start a process", unix.SYS_CLONE, unix.CLONE_VM|unix.CLONE_VFORK|uint64(unix.SIGCHLD))
	b.limit(unix.RLIMIT_NPROC, b.Processes)
	b.execute()
}

// identify has this process be one user and group of its namespace, which are those of the one
// around it.
func (b *builder) identify(uid, outerUID, gid, outerGID int) {
	for _, f := range [][2]string{
		{"setgroups", "deny"}, {"uid_map", fmt.Sprintf("%d %d 1\n", uid, outerUID)}, {"gid_map", fmt.Sprintf("%d %d 1\n", gid, outerGID)},
	} {
		const next = reportFD + 1 // all others are closed
		name := "/proc/self/" + f[0]
		b.add("open "+name, unix.SYS_OPENAT, here, b.text(name), unix.O_WRONLY|unix.O_CLOEXEC)
		b.add("write "+name, unix.SYS_WRITE, next, b.text(f[1]), uint64(len(f[1])))
		b.add("close "+name, unix.SYS_CLOSE, next)
	}
}

// loopback lets programs reach themselves in a network of their own.
func (b *builder) loopback() {
	const next = reportFD + 1
	up := make([]byte, 40) // struct ifreq
	copy(up, "lo")
	up[unix.IFNAMSIZ] = unix.IFF_UP
	b.add("make a socket", unix.SYS_SOCKET, unix.AF_INET, unix.SOCK_DGRAM|unix.SOCK_CLOEXEC, 0)
	b.add("start the loopback device", unix.SYS_IOCTL, next, unix.SIOCSIFFLAGS, b.bytes(up))
	b.add("close a socket", unix.SYS_CLOSE, next)
}

// renounce gives up all capabilities.
func (b *builder) renounce() {
	const most = 64
	for c := range most {
		b.try(unix.SYS_PRCTL, unix.PR_CAPBSET_READ, uint64(c))
		b.skip(1, 1+2*(most-1-c)) // this kernel has no more
		b.add("forbid capabilities", unix.SYS_PRCTL, unix.PR_CAPBSET_DROP, uint64(c))
	}
	b.add("give up capabilities", unix.SYS_CAPSET, b.words(unix.LINUX_CAPABILITY_VERSION_3), b.words(0, 0, 0))
}

// limit sets both the soft and the hard limit. Where this process may have less, that stays.
func (b *builder) limit(resource, most uint64) {
	if most > 0 {
		b.try(unix.SYS_PRLIMIT64, 0, resource, b.words(most, most), 0)
	}
}

// execute becomes the program, which is looked for as execvp does.
func (b *builder) execute() {
	env := make([]string, 0, len(b.env))
	for name, value := range b.env {
		env = append(env, name+"="+value)
	}
	argv, environment := b.texts(b.argv), b.texts(env)
	for _, name := range candidates(b.argv[0], b.env["PATH"]) {
		b.try(unix.SYS_EXECVE, b.text(name), argv, environment)
		b.try(uintptr(onlyAfter), uint64(unix.ENOEXEC))
		b.skip(1, 1)
		b.try(unix.SYS_EXECVE, b.text("/bin/sh"), b.texts(append([]string{"/bin/sh", name}, b.argv[1:]...)), environment)
	}
	b.add(notFound, unix.SYS_CLOSE, ^uint64(0)) // which fails
}

// mostCandidates bounds where a program is looked for.
const mostCandidates = 100

// candidates are the files that a program's name may mean.
func candidates(name, searched string) []string {
	if strings.Contains(name, "/") {
		return []string{name}
	}
	var all []string
	for _, dir := range filepath.SplitList(searched) {
		if len(all) < mostCandidates {
			all = append(all, filepath.Join(dir, name))
		}
	}
	return all
}
