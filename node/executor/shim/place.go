//go:build linux

package shim

import (
	"encoding/json/v2"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"runtime"
	"slices"
	"syscall"

	"golang.org/x/sys/unix"

	"starling/node/executor/shim/view"
)

// Place is a directory in which programs of users write, at another place for one program
// alone. They may put links in it, at any moment; none is followed on the way from Root.
type Place struct {
	Root string `json:"root"` // which no program can replace
	Path string `json:"path"` // below it
	At   string `json:"at"`   // a directory that is there
	// ReadOnly is for inputs, which may be single files.
	ReadOnly bool `json:"readOnly,omitzero"`
}

// placeCommand has a process that was started in namespaces of its own mount directories, and
// become a command: place PLACES MORE COMMAND [ARGUMENT...]. PLACES is JSON, or the path of a file
// with that. MORE is enter where the command mounts something, too.
const (
	placeCommand = "place"
	thenEnter    = "enter"
	placesFile   = "places.json"
)

// Placed is a command with places, by that which starts the shim. It is to be started with
// Namespaces. dir is the job's directory, and more says that the command makes a view.View.
func Placed(shim []string, dir string, places []Place, more bool, command []string) ([]string, error) {
	text, err := json.Marshal(places)
	if err != nil {
		return nil, err
	}
	// Inputs may be too many for an argument, and their names aren't for other users of the machine.
	if slices.ContainsFunc(places, func(p Place) bool { return p.ReadOnly }) {
		file := filepath.Join(dir, placesFile)
		if err := os.WriteFile(file, text, 0o600); err != nil {
			return nil, err
		}
		text = []byte(file)
	}
	then := "run"
	if more {
		then = thenEnter
	}
	return append(append(append([]string{}, shim...), placeCommand, string(text), then), command...), nil
}

// place mounts directories and becomes the command.
func place(args []string) int {
	var places []Place
	err := errors.New("expected mount points and a command")
	if len(args) > 2 {
		places, err = readPlaces(args[0])
	}
	if err == nil {
		err = unix.Mount("", "/", "", unix.MS_REC|unix.MS_SLAVE, "") // nothing of this is seen outside
	}
	for _, p := range places {
		if err == nil {
			err = p.mount()
		}
	}
	if err != nil {
		fmt.Fprintln(os.Stderr, "the program's shared directories or inputs can't be mounted:", err)
		return CodeNotExecutable
	}
	runtime.LockOSThread() // capabilities and PR_SET_PDEATHSIG belong to the thread that execs
	if args[1] != thenEnter {
		_ = unix.Prctl(unix.PR_CAP_AMBIENT, unix.PR_CAP_AMBIENT_CLEAR_ALL, 0, 0, 0)
	}
	_ = unix.Prctl(unix.PR_SET_PDEATHSIG, uintptr(unix.SIGKILL), 0, 0, 0)
	fmt.Fprintln(os.Stderr, view.CannotStart+syscall.Exec(args[2], args[2:], os.Environ()).Error())
	return CodeNotExecutable
}

func readPlaces(argument string) (places []Place, err error) {
	text := []byte(argument)
	if filepath.IsAbs(argument) {
		if text, err = os.ReadFile(argument); err != nil {
			return nil, err
		}
	}
	return places, json.Unmarshal(text, &places)
}

// mount mounts what was opened, and not what has its name by then.
func (p Place) mount() error {
	root, err := unix.Open(p.Root, unix.O_PATH|unix.O_DIRECTORY|unix.O_CLOEXEC, 0)
	if err != nil {
		return err
	}
	defer unix.Close(root)
	dir, err := unix.Openat2(root, "./"+p.Path, &unix.OpenHow{
		Flags: unix.O_PATH | unix.O_CLOEXEC, Resolve: unix.RESOLVE_BENEATH | unix.RESOLVE_NO_SYMLINKS,
	})
	if err != nil {
		return err
	}
	defer unix.Close(dir)
	if err := unix.Mount(fmt.Sprintf("/proc/self/fd/%d", dir), p.At, "", unix.MS_BIND, ""); err != nil || !p.ReadOnly {
		return err
	}
	var source unix.Statfs_t
	if err := unix.Fstatfs(dir, &source); err != nil {
		return err
	}
	// In a user namespace a remount must repeat the flags that the source has.
	return unix.Mount("", p.At, "", unix.MS_REMOUNT|unix.MS_BIND|unix.MS_RDONLY|unix.MS_NOSUID|unix.MS_NODEV|uintptr(source.Flags)&unix.MS_NOEXEC, "")
}
