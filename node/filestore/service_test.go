package filestore

import (
	"log/slog"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"starling/accounting"
	"starling/api/ivoa"
	"starling/consensus/outbox"
	"starling/federation/identity"
	"starling/node/audit"
	"starling/node/config"
	"starling/node/policy"
	"starling/node/problem"
	"starling/node/site"
	"starling/node/store"
)

var alice, bob = identity.Caller{User: "alice"}, identity.Caller{User: "bob", Groups: []string{"pulsars"}}

func newService(t *testing.T, stores ...config.Store) *Service {
	disk, err := store.Open(store.Options{Path: filepath.Join(t.TempDir(), "sessions.db"), Now: time.Now})
	require.NoError(t, err)
	t.Cleanup(func() { require.NoError(t, disk.Close()) })
	commands, err := outbox.NewOutbox(disk.DB(), outbox.OutboxOptions{})
	require.NoError(t, err)
	node := site.New(site.Options{
		Store: disk, Outbox: commands, Logger: slog.New(slog.DiscardHandler),
		Name: "jodrell", URL: "https://broker.example.org", Home: t.TempDir(), Stores: stores,
		UserFileLimits: config.UserFiles{Largest: 10, PerUser: 20},
	}, 0)
	svc, err := New(node, audit.New(node))
	require.NoError(t, err)
	return svc
}

func home(t *testing.T, svc *Service, caller identity.Caller) Store {
	s, err := svc.Open(caller, ivoa.Stored{Node: "jodrell", Store: "home"}, ToWrite)
	require.NoError(t, err)
	return s
}

func TestPromise8AHomeIsItsUsersAlone(t *testing.T) {
	svc := newService(t)
	for _, user := range []string{"alice", "Alice", "alice/x", "alice_x", "../alice", "al\x00ice", strings.Repeat("a", 300), strings.Repeat("a", 301)} {
		s := home(t, svc, identity.Caller{User: user, Roles: []identity.Role{identity.RoleOperator}})
		list, err := s.List(ctx, "", "", 10)
		require.NoError(t, err)
		assert.Empty(t, list, "%q", user)
		put(t, s, "hers", "x")
	}
	homes, err := os.ReadDir(svc.node.Home)
	require.NoError(t, err)
	assert.Len(t, homes, 8)
	_, err = svc.Open(identity.Caller{}, ivoa.Stored{Node: "jodrell", Store: "home"}, ToRead)
	assert.Equal(t, problem.CodeForbidden, codeOf(t, err))
}

func TestAHomeHasBounds(t *testing.T) {
	svc := newService(t)
	s := home(t, svc, alice)
	write := func(at string, bytes int, size int64) error {
		_, err := s.Write(ctx, at, strings.NewReader(strings.Repeat("x", bytes)), size)
		return err
	}
	require.ErrorContains(t, write("a", 11, 11), "userFiles.largest")
	require.ErrorContains(t, write("a", 11, -1), "userFiles.largest")
	require.NoError(t, write("a", 10, 10))
	require.NoError(t, write("b", 5, -1))
	require.ErrorContains(t, write("c", 6, 6), "userFiles.perUser")
	require.ErrorContains(t, write("c", 6, -1), "userFiles.perUser")
	require.NoError(t, write(".runs/1/left", 0, 0))
	require.ErrorContains(t, write("c", 6, 6), "such as the files of workflows that failed, in .runs")
	require.NoError(t, write("c", 5, 5), "what was refused doesn't count")
	put(t, home(t, svc, bob), "a", "x")
	svc.homes.free = func(string) (uint64, error) { return 1<<30 + 2, nil }
	_, err := home(t, svc, bob).Write(ctx, "b", strings.NewReader("xxx"), 3)
	assert.Equal(t, problem.CodeUnavailable, codeOf(t, err), "the node itself needs what is left of the disk")
	put(t, home(t, svc, bob), "b", "xx")
}

func TestAStoreIsForWhomItsConfigurationSays(t *testing.T) {
	dir := t.TempDir()
	require.NoError(t, os.WriteFile(filepath.Join(dir, "x y"), []byte("shared"), 0o600))
	svc := newService(t,
		config.Store{Name: "shared", Directory: dir, Serves: config.StoreServes{Groups: []string{"pulsars"}}, ReadOnly: true},
		config.Store{Name: "all", Directory: dir, URL: "https://data.example.org/all", Mount: true})
	at := ivoa.Stored{Node: "jodrell", Store: "shared", Path: "x y"}
	s, err := svc.Open(bob, at, ToRead)
	require.NoError(t, err)
	assert.Equal(t, "shared", get(t, s, at.Path))
	_, err = svc.Open(alice, at, ToRead)
	assert.Equal(t, problem.CodeNotFound, codeOf(t, err))
	for user, admitted := range map[string]bool{"alice": false, "bob": true} { // whose sessions of an older release read it later
		_, err = svc.OpenFor(&store.Session{Owners: accounting.Owners{User: accounting.Party{ID: accounting.OwnerID(user)}}}, at, ToRead)
		assert.Equal(t, admitted, err == nil, user)
	}
	_, err = svc.Open(bob, at, ToWrite)
	assert.Equal(t, problem.CodeForbidden, codeOf(t, err))
	_, err = svc.Open(alice, ivoa.Stored{Node: "jodrell", Store: "all"}, ToMount)
	require.NoError(t, err)
	_, err = svc.Open(alice, ivoa.Stored{Node: "elsewhere", Store: "all"}, ToRead)
	require.Error(t, err)

	assert.Equal(t, []string{"https://broker.example.org/home/", "https://data.example.org/all/"}, svc.Prefixes(alice))
	assert.Equal(t, []string{"https://broker.example.org/home/", "file://" + dir + "/", "https://data.example.org/all/"}, svc.Prefixes(bob))
	for known, want := range map[string]string{
		"file://" + dir + "/x y":                  "starling://jodrell/shared/x%20y",
		"file://" + dir + "/x%20y#size=6":         "starling://jodrell/shared/x%20y#size=6",
		"file://" + dir:                           "starling://jodrell/shared/",
		"https://broker.example.org/home/runs/1/": "starling://jodrell/home/runs/1/",
		"https://data.example.org/all/50%":        "starling://jodrell/all/50%25",
		"https://data.example.org/other":          "https://data.example.org/other",
		"starling://elsewhere/home/a":             "starling://elsewhere/home/a",
		dir + "/a%20#1":                           "starling://jodrell/shared/a%2520%231",
		"s3://bucket/key":                         "s3://bucket/key",
	} {
		found, err := svc.Find(bob, ivoa.ParseLocation(known))
		require.NoError(t, err)
		assert.Equal(t, want, found.Unredacted())
	}
	for _, bad := range []string{"file:///etc/passwd", "file://" + dir + "/../x", "/etc/passwd", "file:/etc/passwd"} {
		_, err := svc.Find(bob, ivoa.ParseLocation(bad))
		assert.Equal(t, problem.CodeInvalid, codeOf(t, err), bad)
	}
	_, err = svc.Find(alice, ivoa.ParseLocation("file://"+dir+"/x"))
	assert.Equal(t, problem.CodeInvalid, codeOf(t, err))
}

func TestASiteDecidesWhetherUsersRemoveFilesFromAStore(t *testing.T) {
	dir := t.TempDir()
	svc := newService(t, config.Store{Name: "plain", Directory: dir}, config.Store{Name: "removable", Directory: dir, Removable: true},
		config.Store{Name: "mounted", Directory: dir, Mount: true})
	for name, allowed := range map[string]bool{"plain": false, "removable": true, "mounted": true, "home": true} {
		_, err := svc.OpenDirectly(alice, ivoa.Stored{Node: "jodrell", Store: name}, ToRemove)
		assert.Equal(t, allowed, err == nil, name)
	}
}

func TestAStoreIsByDefaultForThoseWhomTheSiteServes(t *testing.T) {
	dir := t.TempDir()
	svc := newService(t, config.Store{Name: "default", Directory: dir}, config.Store{Name: "hers", Directory: dir, Serves: config.StoreServes{Users: []string{"alice"}}})
	rules, err := policy.New(policy.Config{Serves: policy.Serves{Groups: []string{"pulsars"}, Proposals: []string{"P-7"}}})
	require.NoError(t, err)
	svc.node.SetTerms(site.Terms{Policy: rules})
	opens := func(caller identity.Caller, name string) bool {
		_, err := svc.OpenDirectly(caller, ivoa.Stored{Node: "jodrell", Store: name}, ToRead)
		stores, failed := svc.Overview(caller)
		require.NoError(t, failed)
		assert.Equal(t, err == nil, slices.Contains(stores, Summary{Name: name}), "it is listed if it opens")
		return err == nil
	}
	assert.False(t, opens(alice, "default"))
	assert.True(t, opens(alice, "hers"))
	assert.True(t, opens(bob, "default"))
	assert.True(t, opens(identity.Caller{User: "carol", Proposals: []string{"P-6", "P-7"}}, "default"))
}

func TestPromise13AUserWhoIsNoLongerServedCanFetchAndDeleteHerFiles(t *testing.T) {
	svc, at := newService(t), ivoa.Stored{Node: "jodrell", Store: ivoa.StoreHome}
	put(t, home(t, svc, alice), "hers", "x")
	rules, err := policy.New(policy.Config{Serves: policy.Serves{Users: []string{"carol"}}})
	require.NoError(t, err)
	svc.node.SetTerms(site.Terms{Policy: rules})

	for want, allowed := range map[Access]bool{ToRead: true, ToRemove: true, ToWrite: false, ToMount: false} {
		_, err := svc.OpenDirectly(alice, at, want)
		assert.Equal(t, allowed, err == nil, "access %d", want)
		_, err = svc.Open(alice, at, want)
		assert.ErrorContains(t, err, "doesn't serve you", "her jobs")
		_, err = svc.OpenDirectly(bob, at, want)
		assert.ErrorContains(t, err, "doesn't serve you", "he never had a home")
	}
	stores, err := svc.Overview(alice)
	require.NoError(t, err)
	assert.Equal(t, []Summary{{Name: ivoa.StoreHome, ReadOnly: true, UsedBytes: 1, QuotaBytes: 20}}, stores)
	stores, err = svc.Overview(bob)
	require.NoError(t, err)
	assert.Empty(t, stores)

	hers, err := svc.OpenDirectly(alice, at, ToRemove)
	require.NoError(t, err)
	assert.NoError(t, hers.Remove(ctx, "hers"))
}

func TestAStoreThatContainsTheDataDirectoryIsRefused(t *testing.T) {
	dir, link := t.TempDir(), filepath.Join(t.TempDir(), "link")
	require.NoError(t, os.Mkdir(filepath.Join(dir, "data"), 0o700))
	require.NoError(t, os.Symlink(dir, link))
	node := newService(t, config.Store{Name: "all", Directory: dir}, config.Store{Name: "linked", Directory: link},
		config.Store{Name: "beside", Directory: t.TempDir()}).node
	node.Data = filepath.Join(dir, "data")
	svc, err := New(node, nil)
	require.NoError(t, err)
	for _, name := range []string{"all", "linked"} {
		_, err = svc.Open(alice, ivoa.Stored{Node: "jodrell", Store: name}, ToRead)
		assert.ErrorContains(t, err, "contains the node's data directory", name)
	}
	_, err = svc.Open(alice, ivoa.Stored{Node: "jodrell", Store: "beside"}, ToRead)
	assert.NoError(t, err)
}
