//go:build linux

package join

import (
	"errors"
	"io"
	"os"
	"sync"
	"time"

	"golang.org/x/sys/unix"

	"starling/api/shell"
)

// stdio is a command's standard input, output and error: three pipes, or one pseudo-terminal.
type stdio struct {
	child          [3]*os.File
	stdin          *os.File
	stdout, stderr *os.File // stderr is nil for a terminal
}

func openStdio(c shell.Command, t *target, sandboxed bool) (*stdio, error) {
	if c.Terminal != nil {
		return openTerminal(t, sandboxed, c.Terminal.Size)
	}
	s := &stdio{}
	var errs [3]error
	s.child[0], s.stdin, errs[0] = os.Pipe()
	s.stdout, s.child[1], errs[1] = os.Pipe()
	s.stderr, s.child[2], errs[2] = os.Pipe()
	return s, errors.Join(errs[:]...)
}

// openTerminal opens a pseudo-terminal. A sandbox has its own /dev/pts, in which programs must
// find theirs by name.
func openTerminal(t *target, sandboxed bool, size shell.Size) (*stdio, error) {
	const flags = unix.O_RDWR | unix.O_NOCTTY | unix.O_CLOEXEC
	var master int
	var err error
	if sandboxed {
		master, err = unix.Openat2(t.root, "dev/pts/ptmx", &unix.OpenHow{
			Flags: flags | unix.O_NONBLOCK, Resolve: unix.RESOLVE_BENEATH | unix.RESOLVE_NO_SYMLINKS,
		})
	} else {
		master, err = unix.Open("/dev/ptmx", flags|unix.O_NONBLOCK, 0)
	}
	if err != nil {
		return nil, err
	}
	file := os.NewFile(uintptr(master), "terminal")
	if err := unix.IoctlSetPointerInt(master, unix.TIOCSPTLCK, 0); err != nil {
		return nil, errors.Join(err, file.Close())
	}
	peer, _, errno := unix.Syscall(unix.SYS_IOCTL, uintptr(master), unix.TIOCGPTPEER, flags)
	if errno != 0 {
		return nil, errors.Join(errno, file.Close())
	}
	if modes, err := unix.IoctlGetTermios(int(peer), unix.TCGETS); err == nil {
		modes.Iflag |= unix.IUTF8 // Backspace erases a character, not a byte
		_ = unix.IoctlSetTermios(int(peer), unix.TCSETS, modes)
	}
	slave := os.NewFile(peer, "terminal")
	s := &stdio{child: [3]*os.File{slave, slave, slave}, stdin: file, stdout: file}
	s.setSize(size)
	return s, nil
}

func (s *stdio) isTerminal() bool { return s.stderr == nil }

func (s *stdio) setSize(size shell.Size) {
	if raw, err := s.stdout.SyscallConn(); err == nil {
		_ = raw.Control(func(fd uintptr) {
			_ = unix.IoctlSetWinsize(int(fd), unix.TIOCSWINSZ, &unix.Winsize{Row: size.Rows, Col: size.Columns})
		})
	}
}

func (s *stdio) resize(sizes <-chan shell.Size, ended <-chan struct{}) {
	for {
		select {
		case size := <-sizes:
			s.setSize(size)
		case <-ended:
			return
		}
	}
}

func (s *stdio) copyInput(c shell.Command) {
	_, _ = io.Copy(s.stdin, c.Stdin)
	if !s.isTerminal() {
		s.stdin.Close()
	}
	_, _ = io.Copy(io.Discard, c.Stdin) // what the command won't read
}

// A process in the background may keep a terminal open after the command has ended. So the
// terminal is read only until it is quiet for drainTimeout, and for at most drainBytes, which is
// more than the kernel buffers.
const (
	drainTimeout = 500 * time.Millisecond
	drainBytes   = 256 << 10
)

// copyOutput returns when all output is copied. Pipes are read to their end, as a shell would.
func (s *stdio) copyOutput(c shell.Command, ended <-chan struct{}) {
	if !s.isTerminal() {
		var copying sync.WaitGroup
		copying.Go(func() { _, _ = io.Copy(c.Stderr, s.stderr) })
		_, _ = io.Copy(c.Stdout, s.stdout)
		copying.Wait()
		return
	}
	buffer := make([]byte, 32<<10)
	for late := 0; late < drainBytes; {
		n, err := s.stdout.Read(buffer)
		if _, failed := c.Stdout.Write(buffer[:n]); err != nil || failed != nil {
			return
		}
		select {
		case <-ended:
			late += n
			s.drain()
		default:
		}
	}
}

// drain bounds the next read of a terminal whose command has ended.
func (s *stdio) drain() {
	if s.isTerminal() {
		_ = s.stdout.SetReadDeadline(time.Now().Add(drainTimeout))
	}
}

func (s *stdio) closeChild() {
	for _, file := range s.child {
		file.Close()
	}
}

// close may be called more than once. It hangs a terminal up.
func (s *stdio) close() {
	for _, file := range []*os.File{s.stdin, s.stdout, s.stderr} {
		file.Close() // a nil file only returns an error
	}
}
