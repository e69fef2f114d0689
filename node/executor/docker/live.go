package docker

import (
	"fmt"
	"os"

	"golang.org/x/sys/unix"
)

// procDir has what processes have opened.
const procDir = "/proc/"

// openLive opens the directories that others have, too. Programs may put links in them, at any
// moment: so the engine gets what was opened, and not a name that may be another's by then.
func (j *job) openLive() error {
	j.live = map[string]*os.File{}
	for _, m := range j.Mounts.Live() {
		if err := j.openBelow(m.Live.Root, m.Live.Path, m.Path); err != nil {
			return fmt.Errorf("volume /%s can't be mounted: %w", m.Path, err)
		}
	}
	for _, p := range j.State.Placed {
		if !p.Replaceable {
			continue
		}
		if err := j.openBelow(p.Root, p.Path, p.At); err != nil {
			return fmt.Errorf("/%s can't be read in place: %w", p.At, err)
		}
	}
	return nil
}

func (j *job) openBelow(top, path, at string) error {
	root, err := unix.Open(top, unix.O_PATH|unix.O_DIRECTORY|unix.O_CLOEXEC, 0)
	if err != nil {
		return err
	}
	defer unix.Close(root)
	dir, err := unix.Openat2(root, "./"+path, &unix.OpenHow{
		Flags: unix.O_RDONLY | unix.O_DIRECTORY | unix.O_CLOEXEC, Resolve: unix.RESOLVE_BENEATH | unix.RESOLVE_NO_SYMLINKS,
	})
	if err == nil {
		j.live[at] = os.NewFile(uintptr(dir), fmt.Sprintf(procDir+"%d/fd/%d", os.Getpid(), dir))
	}
	return err
}

// closeLive lets go of them, once the engine has them.
func (j *job) closeLive() {
	for _, dir := range j.live {
		dir.Close()
	}
}
