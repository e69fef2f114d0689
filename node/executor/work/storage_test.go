package work

import (
	"context"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"starling/api/despatch"
	"starling/consensus/consensustest"
	"starling/node/data/tree"
	"starling/node/executor"
	"starling/node/executor/executortest"
)

// keeping is a despatch with storage of a GiB, mounted at /keep/it.
func keeping(ref string, storage despatch.Storage) *despatch.Despatch {
	d := executortest.Despatch(ref, nil)
	storage.ID = "019a-storage"
	storage.Size = 1
	d.Storage = []despatch.Storage{storage}
	d.Sequence[0].Run.Volumes = []despatch.Volume{{Path: "/keep/it", Mode: despatch.ReadWrite, Storage: storage.ID}}
	return d
}

func write(t *testing.T, text string) func(*Attempt) {
	return func(a *Attempt) {
		require.NoError(t, os.WriteFile(filepath.Join(a.Dir.Work(), "keep/it/a"), []byte(text), 0o755))
	}
}

func outcome(done despatch.Completion) string {
	if done.Failure == nil {
		return string(done.Outcome)
	}
	return done.Failure.Message
}

func TestStorageIsKeptForItsTimeAndThenRemoved(t *testing.T) {
	a := newArea(t)
	began := time.Now()
	done := perform(t, a, keeping("first", despatch.Storage{KeepSeconds: 3600}), write(t, "x"))
	require.Equal(t, "COMPLETED", outcome(done))
	file := filepath.Join(a.Root, "storage/019a-storage/data/a")
	require.Len(t, done.Files, 1)
	assert.Equal(t, "keep/it/a", done.Files[0].Name)
	assert.Equal(t, location(file), done.Files[0].Location, "where it is kept")
	assert.Equal(t, "019a-storage", done.Files[0].Storage)
	assert.FileExists(t, file)
	k, err := loadKept(filepath.Join(a.Root, "storage/019a-storage"))
	require.NoError(t, err)
	assert.WithinRange(t, k.Expires, began.Add(time.Hour), time.Now().Add(time.Hour))

	a.sweepOnce(t.Context(), a.Root, time.Now().Add(time.Hour))
	assert.FileExists(t, file, "the storage has a time of its own")
	assert.Equal(t, k.Expires, a.sweepStorage(t.Context(), k.Expires.Add(-time.Second)))
	assert.FileExists(t, file)
	assert.Zero(t, a.sweepStorage(t.Context(), k.Expires))
	assert.NoDirExists(t, filepath.Join(a.Root, storageDir, "019a-storage"))
}

func TestTheSweeperRemovesStorageByItself(t *testing.T) {
	a := newArea(t)
	perform(t, a, keeping("first", despatch.Storage{KeepSeconds: 1}), write(t, "x"))
	require.Eventually(t, func() bool {
		_, err := os.Stat(filepath.Join(a.Root, storageDir, "019a-storage"))
		return os.IsNotExist(err)
	}, time.Minute, 10*time.Millisecond)
}

func TestALaterSessionFindsWhatAnEarlierHasLeft(t *testing.T) {
	a := newArea(t)
	perform(t, a, keeping("first", despatch.Storage{KeepSeconds: 3600}), write(t, "x"))
	k, err := loadKept(filepath.Join(a.Root, "storage/019a-storage"))
	require.NoError(t, err)
	done := perform(t, a, keeping("second", despatch.Storage{Existing: true, KeepSeconds: 1, KeepUntil: k.Expires}), func(attempt *Attempt) {
		info, err := os.Stat(filepath.Join(attempt.Dir.Work(), "keep/it/a"))
		require.NoError(t, err)
		assert.Equal(t, os.FileMode(0o755), info.Mode().Perm(), "a program stays one")
		assert.Zero(t, a.sweepStorage(t.Context(), time.Now().Add(24*time.Hour)), "in use, nobody removes it")
		require.NoError(t, os.WriteFile(filepath.Join(attempt.Dir.Work(), "keep/it/b"), []byte("y"), 0o600))
	})
	assert.Equal(t, []string{"keep/it/a", "keep/it/b"}, names(done))
	after, err := loadKept(filepath.Join(a.Root, "storage/019a-storage"))
	require.NoError(t, err)
	assert.Equal(t, k.Expires, after.Expires, "it is kept no shorter than it was to be")
	assert.Equal(t, "session-of-second", after.Session)

	require.NoError(t, tree.RemoveAll(filepath.Join(a.Root, storageDir, "019a-storage")))
	attempt, err := a.Attempt(keeping("third", despatch.Storage{Existing: true}), func(despatch.Update) {})
	require.NoError(t, err)
	done, err = attempt.Perform(t.Context(), func(context.Context, string, *despatch.Run) (*despatch.Completion, error) {
		t.Error("nothing is run without its data")
		return nil, nil
	})
	require.NoError(t, err)
	assert.Equal(t, executor.CodeStaging, done.Failure.Code)
	assert.Contains(t, done.Failure.Message, "storage 019a-storage is not kept here any more")
}

// The executor may die at any time and be asked again.
func TestAReleasedAttemptThatIsTakenUpAgainKeepsItsStorage(t *testing.T) {
	a := newArea(t)
	d := keeping("first", despatch.Storage{KeepSeconds: 3600})
	first := perform(t, a, d, write(t, "x"))
	attempt, err := a.Attempt(d, func(despatch.Update) {})
	require.NoError(t, err)
	again, err := attempt.Perform(t.Context(), func(context.Context, string, *despatch.Run) (*despatch.Completion, error) { return nil, nil })
	require.NoError(t, err)
	assert.Equal(t, first.Files, again.Files)
	assert.FileExists(t, filepath.Join(filepath.Join(a.Root, storageDir, "019a-storage"), "data/a"))

	// Another attempt at the session begins anew.
	d = keeping("first", despatch.Storage{KeepSeconds: 3600})
	d.Attempt = 2
	perform(t, a, d, func(attempt *Attempt) {
		assert.NoFileExists(t, filepath.Join(attempt.Dir.Work(), "keep/it/a"))
	})
}

// What others have left is not lost with an attempt that is given up.
func TestStorageOfAnAttemptThatIsGivenUpIsKept(t *testing.T) {
	a := newArea(t)
	perform(t, a, keeping("first", despatch.Storage{KeepSeconds: 3600}), write(t, "x"))
	d := keeping("second", despatch.Storage{Existing: true, KeepSeconds: 3600})
	attempt, err := a.Attempt(d, func(despatch.Update) {})
	require.NoError(t, err)
	require.Nil(t, attempt.prepare())
	assert.NoFileExists(t, filepath.Join(filepath.Join(a.Root, storageDir, "019a-storage"), "data/a"))
	d = keeping("second", despatch.Storage{Existing: true, KeepSeconds: 3600})
	d.Fence = 2 // the same directory, another holder
	perform(t, a, d, func(attempt *Attempt) {
		assert.FileExists(t, filepath.Join(attempt.Dir.Work(), "keep/it/a"))
	})
	assert.FileExists(t, filepath.Join(filepath.Join(a.Root, storageDir, "019a-storage"), "data/a"))
}

// A power cut may empty what wasn't flushed, and an attempt whose state can't be read is
// removed with all that lies in it.
func TestStorageIsNeverWhereAPowerCutCouldLoseIt(t *testing.T) {
	a := newArea(t)
	perform(t, a, keeping("first", despatch.Storage{KeepSeconds: 3600}), write(t, "x"))
	attempt, err := a.Attempt(keeping("second", despatch.Storage{Existing: true}), func(despatch.Update) {})
	require.NoError(t, err)
	flushed := func() bool {
		state, err := consensustest.Flushed(attempt.Dir.Join(stateFile))
		if err != nil {
			t.Skip("this machine doesn't tell what is flushed: ", err)
		}
		return state
	}
	require.Nil(t, attempt.prepare())
	assert.True(t, flushed(), "the storage is there now")
	require.NoError(t, attempt.Begin("run"))
	assert.True(t, flushed(), "the state was replaced")
}

func TestMoreThanItsSizeInAStorageIsAFailureThatNamesIt(t *testing.T) {
	a := newArea(t)
	d := keeping("first", despatch.Storage{Name: "results"})
	d.Storage[0].Size = 0
	done := perform(t, a, d, write(t, strings.Repeat("x", margin+1)))
	require.NotNil(t, done.Failure)
	assert.Equal(t, executor.CodeSpace, done.Failure.Code)
	assert.Regexp(t, `^storage results is full: it holds 0.02 GiB but its size is 0 GiB`, done.Failure.Message)
	assert.Equal(t, []string{"keep/it/a"}, names(done), "what there is can be seen")
}

// neighbour performs a session of somebody else's, with a file it/a, and returns the
// file and how a link in another work directory leads to the one around it.
func neighbour(t *testing.T, a *Area) (file, link string) {
	t.Helper()
	d := executortest.Despatch("neighbour", nil)
	d.Sequence[0].Run.Volumes = []despatch.Volume{{Path: "/it", Mode: despatch.ReadWrite}}
	perform(t, a, d, func(attempt *Attempt) {
		file = filepath.Join(attempt.Dir.Work(), "it/a")
		require.NoError(t, os.WriteFile(file, []byte("secret"), 0o600))
	})
	return file, "../../session-of-neighbour.1/work"
}

// Promise 8: a program may put a link to another session where the directory around
// its volume was. What is done there afterwards isn't done to that session.
func TestPromise8AVolumeBehindALinkIsLeftAlone(t *testing.T) {
	for name, c := range map[string]struct {
		volume  despatch.Volume
		storage []despatch.Storage
		staged  []string
		want    string
	}{
		"storage that is kept": {
			volume:  despatch.Volume{Path: "/keep/it", Mode: despatch.ReadWrite, Storage: "019a"},
			storage: []despatch.Storage{{ID: "019a", Size: 1, KeepSeconds: 3600}},
			want:    "storage can't be kept: the program has replaced storage 019a with a link at /keep",
		},
		"a volume that was read only": {volume: despatch.Volume{Path: "/keep/it", Mode: despatch.ReadOnly}, want: "COMPLETED"},
		"data beside a volume":        {volume: despatch.Volume{Path: "/out", Mode: despatch.ReadWrite}, staged: []string{"keep/it/a"}, want: "COMPLETED"},
	} {
		t.Run(name, func(t *testing.T) {
			a := newArea(t)
			secret, link := neighbour(t, a)
			d := executortest.Despatch("thief", nil)
			d.Storage, d.Sequence[0].Run.Volumes = c.storage, []despatch.Volume{c.volume}
			done := perform(t, a, d, func(attempt *Attempt) {
				attempt.State.Staged = c.staged
				keep := filepath.Join(attempt.Dir.Work(), "keep")
				require.NoError(t, os.MkdirAll(keep, 0o700))
				require.NoError(t, os.Rename(keep, keep+"-no-more"))
				require.NoError(t, os.Symlink(link, keep))
			})
			assert.Equal(t, c.want, outcome(done))
			assert.FileExists(t, secret)
			assert.NoFileExists(t, filepath.Join(filepath.Join(a.Root, storageDir, "019a"), "data/a"))
		})
	}
}

// Promise 8: nothing is mounted where a link in storage leads that is used again.
func TestPromise8NoVolumeIsMadeBehindALinkThatWasLeft(t *testing.T) {
	a := newArea(t)
	_, link := neighbour(t, a)
	perform(t, a, keeping("first", despatch.Storage{KeepSeconds: 3600}), func(attempt *Attempt) {
		require.NoError(t, os.Symlink("../"+link, filepath.Join(attempt.Dir.Work(), "keep/it/in")))
	})
	d := keeping("second", despatch.Storage{Existing: true, KeepSeconds: 3600})
	d.Sequence[0].Run.Volumes = append(d.Sequence[0].Run.Volumes, despatch.Volume{Path: "/keep/it/in/it", Mode: despatch.ReadWrite})
	attempt, err := a.Attempt(d, func(despatch.Update) {})
	require.NoError(t, err)
	done, err := attempt.Perform(t.Context(), func(context.Context, string, *despatch.Run) (*despatch.Completion, error) {
		t.Error("it sees the other's files")
		return nil, nil
	})
	require.NoError(t, err)
	assert.Equal(t, "volume /keep/it/in/it can't be created: an earlier job has left a link at /keep/it/in", outcome(done))
}
