package work

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
)

// Setting is what a program finds when it starts, as users write it into an
// executable: paths of the session.
type Setting struct {
	Stdin   string `json:"stdin"`   // a file in a volume; "": nothing to read
	Workdir string `json:"workdir"` // "": where the backend has it start
	Stdout  string `json:"stdout"`  // the file of a volume to which what it prints is written, too; "": none
	Stderr  string `json:"stderr"`
	// IgnoreFailure lets a task go on when this run has failed.
	IgnoreFailure bool `json:"ignoreFailure"`
}

// Setting takes what a program finds into account.
func (c *Check) Setting(s Setting) {
	c.String("stdin", s.Stdin)
	c.String("workdir", s.Workdir)
	c.String("stdout", s.Stdout)
	c.String("stderr", s.Stderr)
}

// StdinFile is where the file that a program is to read lies on this machine; ""
// where there is none. Nothing is read by way of a link, which a program may have
// left in storage that was kept.
func (a *Attempt) StdinFile(s Setting) (string, error) {
	if s.Stdin == "" {
		return "", nil
	}
	file, err := a.inVolume(s.Stdin)
	if err == nil {
		var info fs.FileInfo
		if info, err = os.Lstat(file); err == nil && !info.Mode().IsRegular() {
			err = errors.New("it is not a regular file")
		}
	}
	if err != nil {
		return "", fmt.Errorf("the program's standard input %s can't be read: %w", s.Stdin, reason(err))
	}
	return file, nil
}

// Workdir is where the directory in which a program is to start lies on this
// machine. One in a volume is made, where the session may write there.
func (a *Attempt) Workdir(s Setting) (string, error) {
	dir, err := a.inVolume(s.Workdir)
	if errors.Is(err, errLive) {
		return a.Dir.Work(), nil // the program itself finds it
	}
	if err == nil {
		name, _ := filepath.Rel(a.Dir.Work(), dir)
		if a.Mounts.inWritable(name) {
			err = makeOpen(a.Dir.Work(), name)
		}
	}
	if err == nil {
		var info fs.FileInfo
		if info, err = os.Stat(dir); err == nil && !info.IsDir() {
			err = errors.New("it is not a directory")
		}
	}
	if err != nil {
		return "", fmt.Errorf("the program can't start in %s: %w", s.Workdir, reason(err))
	}
	return dir, nil
}

// InVolume reports whether a path of the session lies in one of its volumes.
func (a *Attempt) InVolume(at string) bool {
	name, err := relative(at)
	return err == nil && slices.ContainsFunc(a.Mounts, func(m Mount) bool { return below(name, m.Path) })
}

// errLive says that only the program itself sees what is at a path.
var errLive = errors.New("its directory is shared: redirect it in a shell (< FILE)")

// inVolume is where a path of the session's volumes lies on this machine.
func (a *Attempt) inVolume(at string) (string, error) {
	if !a.InVolume(at) {
		return "", errors.New("it is not in any of the job's volumes")
	}
	name, err := relative(at)
	if err != nil {
		return "", err
	}
	if a.isPlaced(name) || slices.ContainsFunc(a.Mounts.Live(), func(m Mount) bool { return below(name, m.Path) }) {
		return "", errLive
	}
	if link := a.Dir.link(name); link != "" {
		return "", fmt.Errorf("/%s is a link", link)
	}
	return filepath.Join(a.Dir.Work(), name), nil
}

// makeOpen makes a directory in which the session's program may write, whoever's it is.
func makeOpen(root, name string) error {
	at := root
	for part := range strings.SplitSeq(name, "/") {
		at = filepath.Join(at, part)
		switch err := os.Mkdir(at, 0o777); {
		case errors.Is(err, fs.ErrExist):
		case err != nil:
			return err
		default:
			if err := os.Chmod(at, 0o777); err != nil { // whatever the umask
				return err
			}
		}
	}
	return nil
}

// reason is an error without a path of this machine, which is no user's business.
func reason(err error) error {
	var path *fs.PathError
	if errors.As(err, &path) {
		return path.Err
	}
	return err
}
