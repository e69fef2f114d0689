package setup

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"os/user"
	"path/filepath"
	"strconv"

	"golang.org/x/sys/unix"

	"starling/cmd/starling/internal/cli"
)

const (
	// sharedSocket lies in the RuntimeDirectory of the executor's unit.
	sharedSocket = "/run/starling-executor/shared.sock"
	// sharedDropIn sorts before the override.conf of `systemctl edit`, which can so undo it.
	sharedDropIn = "/etc/systemd/system/starling-executor.service.d/10-shared.conf"
)

// forUnits reports whether the node and its executor will run as the units' two users.
func (p place) forUnits() bool { return p.dir == usualDir && os.Geteuid() == 0 }

// shared gives the node its shared directory, and returns the lines for the executor's file.
func (p *planned) shared(dir string, at place, node *site) string {
	if node.Shared = dir; dir == "" {
		return ""
	}
	settings := "shared:\n  directory: " + strconv.Quote(dir) + "\n"
	if at.forUnits() {
		node.Socket = sharedSocket
		settings += "  socket: " + sharedSocket + " # only on the node's machine\n"
		p.add(sharedDropIn, fmt.Appendf(nil, "[Unit]\nRequiresMountsFor=%s\n\n[Service]\nReadWritePaths=%[1]s\n", dir), false, "")
	}
	return settings
}

// makeShared makes the shared directory for the executor's unit, which may write nowhere else. One that exists stays as it is.
func makeShared(dir string, at place) error {
	if dir == "" || !at.forUnits() {
		return nil
	}
	account, err := user.Lookup(executorUser)
	if err != nil {
		return fmt.Errorf("there is no user %s, whom the units need: `systemd-sysusers` makes it", executorUser)
	}
	uid, _ := strconv.Atoi(account.Uid)
	gid, _ := strconv.Atoi(account.Gid)
	if err = os.Mkdir(dir, 0o700); err == nil {
		err = os.Chown(dir, uid, gid)
	} else if errors.Is(err, fs.ErrExist) {
		err = checkOwned(dir, uid)
	}
	if err != nil {
		return cli.Usage("--shared: %v. Name a new directory on a file system that is mounted, or one that belongs to %s with mode 0700", err, executorUser)
	}
	_ = os.Remove(sharedDropIn) // of a site that was here before
	return os.MkdirAll(filepath.Dir(sharedDropIn), 0o755)
}

func checkOwned(dir string, uid int) error {
	var found unix.Stat_t
	if err := unix.Stat(dir, &found); err != nil {
		return err
	}
	if found.Mode&unix.S_IFMT != unix.S_IFDIR || int(found.Uid) != uid || found.Mode&0o077 != 0 {
		return fmt.Errorf("%s exists, with another owner or mode", dir)
	}
	return nil
}
