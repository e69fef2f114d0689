package typed

import (
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"golang.org/x/sys/unix"
)

// screen is the terminal at which a user types.
type screen struct {
	t      *testing.T
	dir    string
	master *os.File
	shown  string
	read   int // how much of shown await has passed
}

// atTerminal has a shell run a line at a terminal of 80 by 24 characters.
func (s *site) atTerminal(t *testing.T, text string) *screen {
	fd, err := unix.Open("/dev/ptmx", unix.O_RDWR|unix.O_NOCTTY|unix.O_CLOEXEC|unix.O_NONBLOCK, 0)
	require.NoError(t, err)
	sc := &screen{t: t, dir: t.TempDir(), master: os.NewFile(uintptr(fd), "terminal")}
	require.NoError(t, unix.IoctlSetPointerInt(fd, unix.TIOCSPTLCK, 0))
	peer, _, errno := unix.Syscall(unix.SYS_IOCTL, uintptr(fd), unix.TIOCGPTPEER, unix.O_RDWR|unix.O_NOCTTY|unix.O_CLOEXEC)
	require.Zero(t, errno)
	slave := os.NewFile(peer, "terminal")
	defer slave.Close()
	sc.resize(24, 80)

	shell := exec.Command("sh", "-c", text)
	shell.Dir, shell.Stdin, shell.Stdout, shell.Stderr = sc.dir, slave, slave, slave
	shell.Env = append(os.Environ(), "PATH="+filepath.Dir(program)+":"+os.Getenv("PATH"), "TERM=vt100",
		"STARLING_NODE="+s.node.URL, "XDG_CONFIG_HOME="+s.node.Data, "IMAGE="+s.image)
	shell.SysProcAttr = &syscall.SysProcAttr{Setsid: true, Setctty: true}
	require.NoError(t, shell.Start())
	t.Cleanup(func() {
		timeout := patience
		if t.Failed() {
			timeout = 0
		}
		defer time.AfterFunc(timeout, func() { _ = syscall.Kill(-shell.Process.Pid, syscall.SIGKILL) }).Stop()
		_ = shell.Wait()
		sc.master.Close()
	})
	return sc
}

func (sc *screen) resize(rows, columns uint16) {
	raw, err := sc.master.SyscallConn()
	require.NoError(sc.t, err)
	require.NoError(sc.t, raw.Control(func(fd uintptr) {
		err = unix.IoctlSetWinsize(int(fd), unix.TIOCSWINSZ, &unix.Winsize{Row: rows, Col: columns})
	}))
	require.NoError(sc.t, err)
}

func (sc *screen) press(keys string) {
	_, err := sc.master.WriteString(keys)
	require.NoError(sc.t, err)
}

func (sc *screen) enter(line string) { sc.press(line + "\r") }

// await waits until one of the texts appears, after the one that was awaited last.
func (sc *screen) await(texts ...string) {
	sc.t.Helper()
	require.NoError(sc.t, sc.master.SetReadDeadline(time.Now().Add(patience)))
	for buffer := make([]byte, 4096); ; {
		for _, text := range texts {
			if at := strings.Index(sc.shown[sc.read:], text); at >= 0 {
				sc.read += at + len(text)
				return
			}
		}
		n, err := sc.master.Read(buffer)
		sc.shown += string(buffer[:n])
		require.NoError(sc.t, err, "want %q on the screen:\n%s", texts, sc.shown)
	}
}
