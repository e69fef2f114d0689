package tree

import (
	"errors"
	"io/fs"
	"slices"

	"golang.org/x/sys/unix"
)

// Visitor says what Walk does. Each function may be nil, and ends the walk by returning an error.
type Visitor struct {
	// Enter is called for every node. It returns fs.SkipDir to leave a directory's content out.
	Enter func(*Node) error
	// Leave is called for a directory after its content, unless that was skipped.
	Leave func(*Node) error
	// Failed is called for a node that can't be looked at, or a directory that can't be read.
	// Without it, that ends the walk.
	Failed func(*Node, error) error
}

// Walk visits everything below a directory, in the order of Compare. What is removed meanwhile is
// passed over.
func Walk(dir string, v Visitor) error {
	root, err := OpenRoot(dir)
	if err != nil {
		return err
	}
	defer root.Close()
	return root.Walk("", v)
}

// Walk visits everything below a directory of the root. Paths begin with that directory.
func (r *Root) Walk(dir string, v Visitor) error {
	fd, err := r.directory(dir, false)
	if err != nil {
		return err
	}
	w := &walker{Visitor: v, path: []byte(dir), buffer: make([]byte, 32<<10)}
	defer w.close()
	if err := w.push(&Node{Name: ".", dir: fd, path: w.path}); err != nil {
		return err
	}
	return w.run()
}

// maxOpen is how many levels keep their descriptors. Deeper ones are found again by "..", so
// that no depth exhausts the process's descriptors.
const maxOpen = 32

type walker struct {
	Visitor
	levels []level
	path   []byte
	buffer []byte // for reading directories
}

// level is a directory that is being visited.
type level struct {
	node  Node
	fd    int      // -1 while it is closed
	names []string // still to be visited
}

func (w *walker) run() error {
	for {
		top := &w.levels[len(w.levels)-1]
		var err error
		switch {
		case len(top.names) > 0:
			err = w.visitNext(top)
		case len(w.levels) == 1:
			return nil
		default:
			err = w.pop()
		}
		if err != nil {
			return err
		}
	}
}

func (w *walker) visitNext(in *level) error {
	name := in.names[0]
	in.names = in.names[1:]
	if w.path = w.path[:len(in.node.path)]; len(w.path) > 0 {
		w.path = append(w.path, '/')
	}
	w.path = append(w.path, name...)
	n := &Node{Name: name, Depth: len(w.levels) - 1, dir: in.fd, path: w.path}
	if err := n.lstat(); err != nil {
		return w.failed(n, err)
	}
	if w.Enter != nil {
		switch err := w.Enter(n); {
		case err == fs.SkipDir:
			return nil
		case err != nil:
			return err
		}
	}
	if n.Kind() != Directory {
		return nil
	}
	if err := w.push(n); err != nil {
		if err := w.failed(n, err); err != nil {
			return err
		}
		return w.leave(n)
	}
	return nil
}

func (w *walker) failed(n *Node, err error) error {
	switch {
	case errors.Is(err, fs.ErrNotExist):
		return nil
	case w.Failed == nil:
		return err
	}
	return w.Failed(n, err)
}

func (w *walker) leave(n *Node) error {
	if w.Leave == nil {
		return nil
	}
	return w.Leave(n)
}

// push opens a directory and reads its names.
func (w *walker) push(n *Node) error {
	fd, err := openDirectory(n.dir, n.Name)
	if err != nil {
		return n.fail("open", err)
	}
	names, err := w.readNames(fd)
	if err != nil {
		unix.Close(fd)
		return n.fail("read", err)
	}
	if len(w.levels) > maxOpen && len(names) > 0 {
		parent := &w.levels[len(w.levels)-1]
		unix.Close(parent.fd)
		parent.fd = -1
	}
	w.levels = append(w.levels, level{*n, fd, names})
	return nil
}

func (w *walker) readNames(fd int) (names []string, err error) {
	for {
		n, err := unix.ReadDirent(fd, w.buffer)
		switch {
		case err == unix.EINTR:
		case err != nil:
			return nil, err
		case n == 0:
			slices.Sort(names)
			return names, nil
		default:
			_, _, names = unix.ParseDirent(w.buffer[:n], -1, names)
		}
	}
}

var errMoved = errors.New("the directory was moved while it was read")

// pop returns from a directory to its parent.
func (w *walker) pop() (err error) {
	done := w.levels[len(w.levels)-1]
	w.levels = w.levels[:len(w.levels)-1]
	defer unix.Close(done.fd)
	parent := &w.levels[len(w.levels)-1]
	if parent.fd < 0 {
		if parent.fd, err = openDirectory(done.fd, ".."); err != nil {
			return done.node.fail("leave", err)
		}
		var found unix.Stat_t
		if unix.Fstat(parent.fd, &found) != nil || found.Dev != parent.node.Stat.Dev || found.Ino != parent.node.Stat.Ino {
			return done.node.fail("leave", errMoved)
		}
	}
	done.node.dir = parent.fd
	return w.leave(&done.node)
}

func (w *walker) close() {
	for _, l := range w.levels {
		if l.fd >= 0 {
			unix.Close(l.fd)
		}
	}
}
