package filestore

import (
	"context"
	"errors"
	"io"
	"os"
	"path/filepath"
	"time"

	"starling/api/despatch"
	"starling/node/data/shared"
	"starling/node/data/tree"
	"starling/node/owner"
)

// remoteTree is a home in the process of the account that owns the shared directory. Each method calls that of the Tree there.
type remoteTree struct {
	owner *owner.Client
	home  homeSpec
}

// treeArgs are the arguments of those methods.
type treeArgs struct {
	Home, OtherHome homeSpec
	Path, Other     string
	Names           []string
	Number          int64
	Flag            bool
	Entry           tree.Entry
	Resume          Resume
}

func callTree[Out any](ctx context.Context, t *remoteTree, name string, args treeArgs, more func(*owner.Conn) error) (Out, error) {
	args.Home = t.home
	return owner.Call[Out](ctx, t.owner, name, args, more)
}

func (t *remoteTree) do(ctx context.Context, name string, args treeArgs, more func(*owner.Conn) error) error {
	_, err := callTree[none](ctx, t, name, args, more)
	return err
}

func serveTree[Out any](s *owner.Server, h *homes, name string, do func(context.Context, *Tree, treeArgs, *owner.Conn) (Out, error)) {
	owner.HandleStream(s, name, func(ctx context.Context, args treeArgs, c *owner.Conn) (out Out, err error) {
		t, err := h.tree(args.Home)
		if err != nil {
			return out, err
		}
		return do(ctx, t, args, c)
	})
}

// ServeHomes gives a server the operations on the homes in its directory. Run counts them until its context ends.
func ServeHomes(s *owner.Server) (run func(context.Context)) {
	h := newHomes(filepath.Join(s.Directory, shared.Homes), true)
	h.monitor = s.Monitor
	owner.Handle(s, "home exists", h.exists)
	owner.Handle(s, "home has files", h.hasFiles)
	owner.Handle(s, "home used", h.usedIfAny)
	owner.Handle(s, "remove home", h.remove)
	owner.Handle(s, "merge homes", h.mergeHomes)
	owner.Handle(s, "list homes", h.list)
	owner.Handle(s, "sweep home", h.sweep)
	owner.Handle(s, "home status", h.status)
	owner.Handle(s, "expiry reported", h.forgetEvents)
	owner.Handle(s, "trim trash", h.trimTrash)
	owner.Handle(s, "adopt home", h.adopt)
	owner.HandleStream(s, "copy home", func(ctx context.Context, name string, c *owner.Conn) (none, error) {
		return none{}, h.copyIn(ctx, name, received(c))
	})
	serveReading(s, h)
	serveWriting(s, h)
	return h.runCounter
}

func serveReading(s *owner.Server, h *homes) {
	serveTree(s, h, "stat", func(ctx context.Context, t *Tree, a treeArgs, _ *owner.Conn) (Info, error) {
		return t.Stat(ctx, a.Path)
	})
	serveTree(s, h, "describe", func(ctx context.Context, t *Tree, a treeArgs, _ *owner.Conn) (Info, error) {
		return t.describe(ctx, a.Path)
	})
	serveTree(s, h, "list", func(ctx context.Context, t *Tree, a treeArgs, _ *owner.Conn) ([]Info, error) {
		return t.List(ctx, a.Path, a.Other, int(a.Number))
	})
	serveTree(s, h, "dates", func(ctx context.Context, t *Tree, a treeArgs, _ *owner.Conn) ([]time.Time, error) {
		return t.dates(ctx, a.Path, a.Names)
	})
	serveTree(s, h, "open", func(ctx context.Context, t *Tree, a treeArgs, _ *owner.Conn) (*os.File, error) {
		opened, _, err := t.Open(ctx, a.Path)
		file, _ := opened.(*os.File)
		return file, err
	})
	serveTree(s, h, "scan", func(ctx context.Context, t *Tree, a treeArgs, _ *owner.Conn) (scanned, error) {
		return t.scan(ctx, a.Path, a.Flag)
	})
	serveTree(s, h, "open scanned", func(_ context.Context, t *Tree, a treeArgs, _ *owner.Conn) (*os.File, error) {
		open, release, err := t.opener(context.Background())
		if err != nil {
			return nil, err
		}
		defer release()
		return open(a.Path)
	})
	serveTree(s, h, "locate part", func(ctx context.Context, t *Tree, a treeArgs, _ *owner.Conn) (despatch.InputPart, error) {
		return t.locate(ctx, a.Path)
	})
}

func serveWriting(s *owner.Server, h *homes) {
	serveTree(s, h, "write", func(ctx context.Context, t *Tree, a treeArgs, c *owner.Conn) (Info, error) {
		return t.Write(ctx, a.Path, c.Bytes(), a.Number)
	})
	serveTree(s, h, "receive", func(ctx context.Context, t *Tree, a treeArgs, c *owner.Conn) (none, error) {
		return none{}, t.receive(ctx, Batch{Dir: a.Path, Resume: a.Resume}, received(c))
	})
	serveTree(s, h, "received", func(_ context.Context, t *Tree, a treeArgs, _ *owner.Conn) (int64, error) {
		return t.Received(a.Resume), nil
	})
	serveTree(s, h, "prepare", func(ctx context.Context, t *Tree, a treeArgs, _ *owner.Conn) (int64, error) {
		return t.prepare(ctx, Upload{User: a.Other, Entry: a.Entry, BlockSize: a.Number})
	})
	serveTree(s, h, "make directory", func(ctx context.Context, t *Tree, a treeArgs, _ *owner.Conn) (none, error) {
		return none{}, t.MakeDirectory(ctx, a.Path)
	})
	serveTree(s, h, "remove", func(ctx context.Context, t *Tree, a treeArgs, _ *owner.Conn) (none, error) {
		return none{}, t.Remove(ctx, a.Path)
	})
	serveTree(s, h, "admit", func(ctx context.Context, t *Tree, _ treeArgs, _ *owner.Conn) (none, error) {
		return none{}, t.admit(ctx)
	})
	serveTree(s, h, "mount", func(ctx context.Context, t *Tree, a treeArgs, _ *owner.Conn) (despatch.Live, error) {
		return t.mount(ctx, a.Path, a.Flag)
	})
	serveTree(s, h, "rename", func(ctx context.Context, t *Tree, a treeArgs, _ *owner.Conn) (none, error) {
		to, err := h.tree(a.OtherHome)
		if err != nil {
			return none{}, err
		}
		return none{}, t.rename(ctx, a.Path, to, a.Other)
	})
}

// Stat implements Store.
func (t *remoteTree) Stat(ctx context.Context, at string) (Info, error) {
	return callTree[Info](ctx, t, "stat", treeArgs{Path: at}, nil)
}

func (t *remoteTree) describe(ctx context.Context, at string) (Info, error) {
	return callTree[Info](ctx, t, "describe", treeArgs{Path: at}, nil)
}

// List implements Store.
func (t *remoteTree) List(ctx context.Context, at, after string, limit int) ([]Info, error) {
	return callTree[[]Info](ctx, t, "list", treeArgs{Path: at, Other: after, Number: int64(limit)}, nil)
}

// Open implements Store.
func (t *remoteTree) Open(ctx context.Context, at string) (io.ReadSeekCloser, Info, error) {
	file, err := callTree[*os.File](ctx, t, "open", treeArgs{Path: at}, nil)
	if err != nil {
		return nil, Info{}, err
	}
	info, err := infoOfFile(at, file)
	if err != nil {
		return nil, Info{}, errors.Join(err, file.Close())
	}
	return file, info, nil
}

func (t *remoteTree) scan(ctx context.Context, dir string, keepLinks bool) (scanned, error) {
	return callTree[scanned](ctx, t, "scan", treeArgs{Path: dir, Flag: keepLinks}, nil)
}

func (t *remoteTree) opener(ctx context.Context) (func(string) (*os.File, error), func() error, error) {
	ctx = context.WithoutCancel(ctx) // an archive may be read after the call that has opened it
	return func(name string) (*os.File, error) {
		return callTree[*os.File](ctx, t, "open scanned", treeArgs{Path: name}, nil)
	}, func() error { return nil }, nil
}

func (t *remoteTree) locate(ctx context.Context, at string) (despatch.InputPart, error) {
	return callTree[despatch.InputPart](ctx, t, "locate part", treeArgs{Path: at}, nil)
}

// Write implements Store.
func (t *remoteTree) Write(ctx context.Context, at string, body io.Reader, size int64) (Info, error) {
	return callTree[Info](ctx, t, "write", treeArgs{Path: at, Number: size}, func(c *owner.Conn) error { return c.SendBytes(body) })
}

// Unpack implements Store.
func (t *remoteTree) Unpack(ctx context.Context, b Batch, archive io.Reader) error {
	return t.receive(ctx, b, archived(ctx, archive))
}

// receive checks the entries here, where the batch's rules are.
func (t *remoteTree) receive(ctx context.Context, b Batch, entries feed) error {
	return t.do(ctx, "receive", treeArgs{Path: b.Dir, Resume: b.Resume}, sending(func(put putFunc) error { return readBatch(b, entries, put) }))
}

// Received is that of a Tree; 0 if it can't be asked.
func (t *remoteTree) Received(r Resume) int64 {
	bytes, _ := callTree[int64](context.Background(), t, "received", treeArgs{Resume: r}, nil)
	return bytes
}

func (t *remoteTree) prepare(ctx context.Context, u Upload) (int64, error) {
	return callTree[int64](ctx, t, "prepare", treeArgs{Other: u.User, Entry: u.Entry, Number: u.BlockSize}, nil)
}

// MakeDirectory implements Store.
func (t *remoteTree) MakeDirectory(ctx context.Context, at string) error {
	return t.do(ctx, "make directory", treeArgs{Path: at}, nil)
}

// Remove implements Store.
func (t *remoteTree) Remove(ctx context.Context, at string) error {
	return t.do(ctx, "remove", treeArgs{Path: at}, nil)
}

func (t *remoteTree) admit(ctx context.Context) error { return t.do(ctx, "admit", treeArgs{}, nil) }

func (t *remoteTree) mount(ctx context.Context, at string, forProcess bool) (despatch.Live, error) {
	return callTree[despatch.Live](ctx, t, "mount", treeArgs{Path: at, Flag: forProcess}, nil)
}

// sentEntry is an entry of a feed on the socket. A file comes with it as a descriptor, or after it as bytes.
type sentEntry struct {
	Entry tree.Entry
	End   bool
}

func sending(entries feed) func(*owner.Conn) error {
	return func(c *owner.Conn) error {
		if err := entries(func(e tree.Entry, content io.Reader) error {
			whole, isWhole := content.(wholeFile)
			if err := c.Send(sentEntry{Entry: e}, whole.File); err != nil || isWhole || e.Kind != tree.File {
				return err
			}
			return c.SendBytes(content)
		}); err != nil {
			return err
		}
		return c.Send(sentEntry{End: true}, nil)
	}
}

func received(c *owner.Conn) feed {
	return func(put putFunc) error {
		for {
			var sent sentEntry
			file, err := c.Receive(&sent)
			switch {
			case err != nil || sent.End:
				return err
			case file != nil:
				err = put(sent.Entry, wholeFile{file})
				file.Close()
			case sent.Entry.Kind != tree.File:
				err = put(sent.Entry, nil)
			default:
				content := c.Bytes()
				if err = put(sent.Entry, content); err == nil {
					_, err = io.Copy(io.Discard, content)
				}
			}
			if err != nil {
				return err
			}
		}
	}
}
