package submission

import (
	"io"
	"io/fs"
	"os"

	"golang.org/x/sys/unix"
)

// isUnreadPipe reports whether the standard input is a pipe that has data, or may get some. It
// reads nothing: the pipe may be the list of a loop around this command.
func isUnreadPipe(stdin io.Reader) bool {
	file, ok := stdin.(*os.File)
	if !ok || file == nil {
		return false
	}
	info, err := file.Stat()
	if err != nil || info.Mode()&(fs.ModeNamedPipe|fs.ModeSocket) == 0 {
		return false
	}
	raw, err := file.SyscallConn()
	if err != nil {
		return true
	}
	unread := true
	_ = raw.Control(func(fd uintptr) { // if it can't be examined, it may have data
		state := []unix.PollFd{{Fd: int32(fd), Events: unix.POLLIN}}
		if _, err := unix.Poll(state, 0); err == nil {
			unread = state[0].Revents != unix.POLLHUP
		}
	})
	return unread
}
