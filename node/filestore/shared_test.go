package filestore

import (
	"context"
	"errors"
	"io"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"testing/iotest"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"golang.org/x/sys/unix"

	"starling/api/despatch"
	"starling/api/ivoa"
	"starling/api/wire"
	"starling/federation/fanout"
	"starling/federation/identity"
	"starling/node/config"
	"starling/node/data/shared"
	"starling/node/data/tree"
	"starling/node/owner"
	"starling/node/problem"
	"starling/node/store"
)

// sharedSite is a node with a shared directory, which it may reach by a socket.
type sharedSite struct {
	*Service
	t        *testing.T
	bySocket bool
	stop     func()
}

func bothWays(t *testing.T, test func(*testing.T, *sharedSite)) {
	for name, bySocket := range map[string]bool{"in the node": false, "by socket": true} {
		t.Run(name, func(t *testing.T) {
			s := &sharedSite{Service: newService(t, config.Store{Name: "archive", Directory: t.TempDir(), Removable: true}), t: t, bySocket: bySocket, stop: func() {}}
			n, dir := s.node, t.TempDir()
			n.Shared, n.Home, n.FormerHome = despatch.Shared{Directory: dir}, filepath.Join(dir, "home"), n.Home
			n.UserFileLimits.Largest = config.Default(false).UserFiles.Largest
			n.HomeQuotas = config.Shared{Quota: config.GiB, Quotas: []config.HomeQuota{{Owner: "user:bob", Quota: 1 << 20}}}
			if bySocket {
				socket, err := os.MkdirTemp("", "s") // t.TempDir is too long
				require.NoError(t, err)
				t.Cleanup(func() { _ = os.RemoveAll(socket) })
				n.Owner = &owner.Client{Socket: filepath.Join(socket, "s"), Directory: dir, Accept: func(string) error { return nil }}
			}
			t.Cleanup(func() { s.stop() })
			s.start()
			test(t, s)
		})
	}
}

// start starts the owner's process and the node anew.
func (s *sharedSite) start() {
	s.stop()
	ctx, cancel := context.WithCancel(s.t.Context())
	var running sync.WaitGroup
	s.stop = func() { cancel(); running.Wait() }
	if s.bySocket {
		server := &owner.Server{Directory: s.node.Shared.Directory, Monitor: shared.NewMonitor("", "", func(string) (string, error) { return "m", nil }), Node: os.Geteuid()}
		count := ServeHomes(server)
		socket, err := owner.Listen(s.node.Owner.Socket)
		require.NoError(s.t, err)
		running.Go(func() { server.Serve(ctx, socket) })
		running.Go(func() { count(ctx) })
	}
	svc, err := New(s.node, s.audit)
	require.NoError(s.t, err)
	s.Service = svc
	running.Go(func() { svc.Run(ctx) })
}

func (s *sharedSite) path(user, name string) string {
	return filepath.Join(s.node.Home, nameOf(user), name)
}

func plant(t *testing.T, path, text string) {
	require.NoError(t, errors.Join(os.MkdirAll(filepath.Dir(path), 0o700), os.WriteFile(path, []byte(text), 0o640)))
}

func TestASharedHomeIsAStore(t *testing.T) {
	bothWays(t, func(t *testing.T, s *sharedSite) {
		hers, large := home(t, s.Service, alice), strings.Repeat("0123456789", 300_000)
		put(t, hers, "a/\xff", large) // above userFiles.largest and perUser
		broken := errors.New("the client is gone")
		_, err := hers.Write(ctx, "a/\xff", io.MultiReader(strings.NewReader("half"), iotest.ErrReader(broken)), -1)
		require.ErrorIs(t, err, broken)
		assert.Equal(t, large, get(t, hers, "a/\xff"))

		u := uploadOf("0123456789")
		require.Error(t, u.Write(ctx, hers, 0, io.MultiReader(strings.NewReader("0123"), iotest.ErrReader(broken))))
		have, err := u.Received(ctx, hers)
		require.NoError(t, err)
		require.EqualValues(t, 4, have)
		require.NoError(t, u.Write(ctx, hers, 4, strings.NewReader("456789")))

		content, err := Read(ctx, hers, "a/")
		require.NoError(t, err)
		require.NoError(t, home(t, s.Service, identity.Caller{User: "carol"}).Unpack(ctx, Batch{}, content))
		require.NoError(t, content.Close())
		assert.FileExists(t, s.path("carol", "cube.fits"))

		refusal := problem.New(problem.CodeForbidden, "not named")
		require.ErrorIs(t, hers.Unpack(ctx, Batch{check: func(tree.Entry) error { return refusal }}, archiveWith(t, "x")), refusal)
		require.NoError(t, os.Symlink(s.path("carol", ""), s.path("alice", "link")))
		_, _, err = hers.Open(ctx, "link/cube.fits")
		assert.Equal(t, problem.CodeForbidden, codeOf(t, err))
		require.NoError(t, hers.Remove(ctx, "a/"))
		list, err := hers.List(ctx, "", "", 10)
		require.NoError(t, err)
		assert.Equal(t, []string{"link"}, namesOf(list))

		require.NoError(t, s.RemoveHome("alice"))
		assert.NoDirExists(t, s.path("alice", ""))
	})
}

func TestPromise13HomesMoveIntoTheSharedDirectory(t *testing.T) {
	bothWays(t, func(t *testing.T, s *sharedSite) {
		old, modified := filepath.Join(s.node.FormerHome, nameOf("alice")), time.Unix(1e9, 0)
		plant(t, old+"/obs/vis", "raw")
		plant(t, old+"/notes", "old")
		require.NoError(t, errors.Join(os.Truncate(old+"/obs/vis", 1<<40), os.Chtimes(old+"/obs/vis", modified, modified), os.Symlink("/etc", old+"/link"), unix.Mkfifo(old+"/pipe", 0o600)))
		plant(t, s.path("alice", "notes"), "new")
		// One start was killed during a copy, and another when it was whole.
		plant(t, filepath.Join(s.node.Home+incomingSuffix, nameOf("alice"), "half"), "")
		plant(t, filepath.Join(s.node.Home+incomingSuffix, nameOf("bob"), "table"), "his")
		plant(t, filepath.Join(s.copiedDir(), nameOf("bob"), "table"), "his")
		s.start()

		hers := home(t, s.Service, alice)
		vis, err := hers.Stat(ctx, "obs/vis")
		require.NoError(t, err)
		assert.Equal(t, []any{int64(1 << 40), os.FileMode(0o640), modified.Unix()}, []any{vis.Bytes, vis.Mode, vis.Modified.Unix()})
		assert.Equal(t, []string{"new", "old"}, []string{get(t, hers, "notes"), get(t, hers, formerHome+"/notes")})
		link, err := Describe(ctx, hers, "link")
		require.NoError(t, err)
		assert.Equal(t, "/etc", link.Link)
		assert.NoFileExists(t, s.path("alice", "half"))
		assert.Equal(t, "his", get(t, home(t, s.Service, bob), "table"))
		assert.NoDirExists(t, s.node.FormerHome)
	})
}

func TestHomesAreNeitherEmptyNorGoneWhileTheirOwnerIsDown(t *testing.T) {
	bothWays(t, func(t *testing.T, s *sharedSite) {
		plant(t, filepath.Join(s.node.FormerHome, nameOf("alice"), "notes"), "old")
		if s.bySocket {
			s.stop()
			_, err := home(t, s.Service, alice).Stat(ctx, "notes")
			assert.Equal(t, problem.CodeUnavailable, codeOf(t, err))
			svc, err := New(s.node, s.audit)
			require.NoError(t, err, "the node starts")
			_, err = svc.Open(alice, ivoa.Stored{Node: "jodrell", Store: "home"}, ToRead)
			assert.Equal(t, problem.CodeUnavailable, codeOf(t, err))
			assert.Equal(t, problem.CodeUnavailable, codeOf(t, svc.RemoveHome("alice")))
			assert.NotEmpty(t, svc.Warnings())
		}
		s.start()
		assert.Equal(t, "old", get(t, home(t, s.Service, alice), "notes"))
		assert.Empty(t, s.Warnings())
	})
}

func TestPromise22AHomeAboveItsQuotaTakesNoNewWork(t *testing.T) {
	bothWays(t, func(t *testing.T, s *sharedSite) {
		refusals := func() (reasons []string) {
			const at = "starling://jodrell/home/obs/"
			a, err := s.Check(ctx, bob, fanout.GrantRequest{Measure: true, Places: []fanout.Place{{Location: ivoa.ParseLocation(at), Use: fanout.Mount}, {Location: ivoa.ParseLocation(at), Use: fanout.Write}, {Location: ivoa.ParseLocation(at), Use: fanout.Read}}})
			require.NoError(t, err)
			for _, f := range a.Findings {
				reasons = append(reasons, f.Reason)
			}
			return reasons
		}
		plant(t, s.path("bob", "obs/vis"), strings.Repeat("x", 2<<20))
		s.start()
		require.Eventually(t, func() bool { return refusals()[0] != "" }, time.Minute, time.Millisecond)
		const why = "your home here has 2MiB, more than its quota of 1MiB (shared.quotas), and takes nothing new: remove what you don't need with `starling rm`, or ask the site's operator for more"
		assert.Equal(t, []string{why, why, ""}, refusals())

		accepted := &store.Session{Kind: ivoa.KindProcess}
		accepted.Owners.User.ID = "bob"
		_, err := s.Mount(ctx, accepted, ivoa.Stored{Node: "jodrell", Store: "home", Path: "obs/"})
		require.NoError(t, err)
		require.NoError(t, home(t, s.Service, bob).Remove(ctx, "obs/vis"))
		assert.Equal(t, []string{"", "", ""}, refusals())
	})
}

func TestPromise22NobodyWaitsUntilALargeHomeIsCounted(t *testing.T) {
	h := newHomes(t.TempDir(), true) // whose counter doesn't run
	plant(t, filepath.Join(h.dir, "hers", "obs/vis"), "raw")
	hers, err := h.tree(homeSpec{Name: "hers", Quota: config.GiB})
	require.NoError(t, err)
	_, err = hers.mount(ctx, "obs/", true)
	require.NoError(t, errors.Join(err, hers.admit(ctx), hers.MakeDirectory(ctx, "new"), hers.Remove(ctx, "new/")))
	used, err := h.usedIfAny(ctx, "hers")
	require.NoError(t, err)
	assert.Zero(t, used)
}

func TestPromise14ACopyAtASiteIsNeitherTornNorDamaged(t *testing.T) {
	source := filepath.Join(t.TempDir(), "flags")
	copyOf := func(e tree.Entry, meanwhile func()) (done wire.Copied, err error) {
		plant(t, source, "old")
		require.NoError(t, os.Chtimes(source, time.Time{}, time.Unix(1e9, 0)))
		c := copying{Snapshot: &Snapshot{open: func(tree.Entry) (io.ReadSeekCloser, error) { return os.Open(source) }}, to: "copy", done: &done}
		e.Path, e.Kind, e.Size = "flags", tree.File, 3
		err = c.copy(ctx, e, func(tree.Entry, io.Reader) error { meanwhile(); return nil })
		return done, err
	}
	_, err := copyOf(tree.Entry{}, func() { plant(t, source, "new") })
	assert.ErrorContains(t, err, "changed while it was copied")
	done, err := copyOf(tree.Entry{SHA256: strings.Repeat("0", 64)}, func() { t.Error("it was copied") })
	require.NoError(t, err)
	assert.Equal(t, 1, done.OmittedCount)
}

func TestACopyIntoABucketMakesOnlyEmptyDirectories(t *testing.T) {
	dir := t.TempDir()
	plant(t, dir+"/obs/a/vis", "raw")
	require.NoError(t, os.Mkdir(dir+"/obs/empty", 0o700))
	bucket, _ := newBucket(t)
	_, err := Copy(ctx, Place{&Tree{Dir: dir}, "obs/"}, Place{bucket, "obs"}, CopyOptions{})
	require.NoError(t, err)
	require.NoError(t, bucket.Remove(ctx, "obs/a/vis"))
	list, err := bucket.List(ctx, "obs/", "", 10)
	require.NoError(t, err)
	assert.Equal(t, []string{"empty"}, namesOf(list))
}

func TestPromise22ACopyAtASiteKeepsHolesAndNamesWhatItLeavesOut(t *testing.T) {
	bothWays(t, func(t *testing.T, s *sharedSite) {
		hers, archive := home(t, s.Service, alice), s.named[0].Place
		dense := strings.Repeat("x", 3<<20)
		plant(t, s.path("alice", "obs/vis"), "raw")
		plant(t, s.path("alice", "obs/dense"), dense)
		require.NoError(t, errors.Join(os.Truncate(s.path("alice", "obs/vis"), 2<<40), os.Symlink("vis", s.path("alice", "obs/link")), unix.Mkfifo(s.path("alice", "obs/pipe"), 0o600)))
		done, err := Copy(ctx, Place{hers, "obs/"}, Place{archive, "a/obs"}, CopyOptions{})
		require.NoError(t, err)
		require.Len(t, done.Omitted, 1)
		assert.Equal(t, "pipe", done.Omitted[0].Name)
		inode := func() uint64 {
			done, err = Copy(ctx, Place{archive, "a/obs/"}, Place{hers, "back"}, CopyOptions{})
			require.NoError(t, err)
			info, err := hers.Stat(ctx, "back/dense")
			require.NoError(t, err)
			return info.Inode
		}
		assert.Equal(t, inode(), inode(), "the same command resumes")
		assert.EqualValues(t, 2<<40+len(dense), done.Bytes)

		info, err := hers.Stat(ctx, "back/dense")
		require.NoError(t, err)
		plant(t, s.path("alice", "back/dense"), strings.Repeat("y", len(dense)))
		require.NoError(t, os.Chtimes(s.path("alice", "back/dense"), info.Modified, info.Modified))
		inode()
		assert.True(t, dense == get(t, hers, "back/dense"), "size and time prove nothing")
		_, err = Copy(ctx, Place{hers, "obs/dense"}, Place{home(t, s.Service, bob), "dense"}, CopyOptions{})
		require.ErrorContains(t, err, "shared.quotas")
	})
}

func TestARenameStaysInItsHomes(t *testing.T) {
	bothWays(t, func(t *testing.T, s *sharedSite) {
		hers, his := home(t, s.Service, alice), home(t, s.Service, bob)
		put(t, hers, "obs/vis", "raw")
		put(t, his, "secret", "his")
		require.NoError(t, os.Symlink("../"+nameOf("bob"), s.path("alice", "link")))
		for names, why := range map[[2]string]string{
			{"link/secret", "mine"}: "leads out", {"obs", "link/obs"}: "leads out", {"obs", "obs/in/side"}: "into itself",
			{"obs", ".starling/x"}: "the node's own", {"", "all"}: "a store itself", {"none", "x"}: "there is no",
		} {
			require.ErrorContains(t, Rename(ctx, Place{hers, names[0]}, Place{hers, names[1]}), why, names)
		}
		require.ErrorContains(t, Rename(ctx, Place{hers, "obs/"}, Place{s.named[0].Place, "obs"}), "starling cp -r")
		require.NoError(t, Rename(ctx, Place{hers, "obs/"}, Place{his, "survey/obs1"}))
		assert.Equal(t, "raw", get(t, his, "survey/obs1/vis"))
		assert.NoDirExists(t, s.path("alice", "obs"))
	})
}

func TestPromise13ALargestFileThatASiteHasSetBindsSharedHomes(t *testing.T) {
	bothWays(t, func(t *testing.T, s *sharedSite) {
		s.node.UserFileLimits.Largest = 10
		s.start()
		own := home(t, s.Service, alice)
		put(t, own, "small", "0123456789")
		_, err := own.Write(ctx, "large", strings.NewReader("0123456789a"), 11)
		assert.ErrorContains(t, err, "userFiles.largest")
	})
}
