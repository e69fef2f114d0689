package work

import (
	"context"
	"errors"
	"os"
	"path/filepath"
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"starling/api/despatch"
	"starling/node/data/transfer"
	"starling/node/executor/executortest"
)

// newSharedArea has two homes. That of ada has a file, a directory, and a link to the other.
func newSharedArea(t *testing.T, change ...func(*Options)) (a *Area, dir string) {
	dir = t.TempDir()
	for _, file := range []string{"home/ada/set/vis", "home/bob/secret"} {
		require.NoError(t, os.MkdirAll(filepath.Join(dir, filepath.Dir(file)), 0o700))
		require.NoError(t, os.WriteFile(filepath.Join(dir, file), []byte(file), 0o600))
	}
	require.NoError(t, os.Symlink("../bob", filepath.Join(dir, "home/ada/link")))
	return newArea(t, append(change, func(o *Options) {
		o.Shared, o.Stager = filepath.Join(dir, "jobs/x"), transfer.New(transfer.Options{Directories: transfer.Directories{Shared: dir}})
	})...), dir
}

// readingShared is a despatch with an input in /input. It can't be fetched instead.
func readingShared(dir string, copied bool, parts ...despatch.InputPart) *despatch.Despatch {
	d := executortest.Despatch("reader", nil)
	d.Sequence[0].Run.Volumes = []despatch.Volume{{Path: "/input", Mode: map[bool]string{false: despatch.ReadOnly, true: despatch.ReadWrite}[copied], Copy: copied}}
	d.Sequence = append([]despatch.Action{{ID: "stage-1", Kind: despatch.ActionStageData, Stage: &despatch.Stage{
		Location: "/archive.tar", Here: true, Unpack: true, Path: "/input", InPlace: &despatch.InPlace{Root: dir, Parts: parts, Bytes: minBulk},
	}}}, d.Sequence...)
	return d
}

func TestPromise8NoLinkInTheSharedDirectoryIsFollowed(t *testing.T) {
	for _, copied := range []bool{false, true} {
		for _, path := range []string{"home/ada/link", "home/ada/link/secret", "home/ada/../bob"} {
			a, dir := newSharedArea(t)
			done := perform(t, a, readingShared(dir, copied, despatch.InputPart{At: "x", Path: path}), func(*Attempt) { t.Errorf("%s was staged", path) })
			assert.Equal(t, despatch.Failed, done.Outcome, path)
		}
	}
}

func TestPromise8ARuntimeThatTakesPathsGetsNoDirectoryOfAHome(t *testing.T) {
	for path, safe := range map[string]bool{"home/ada": true, "home/ada/set": false, "home/ada/set/vis": true} {
		a, dir := newSharedArea(t)
		done := perform(t, a, readingShared(dir, false, despatch.InputPart{At: "x", Path: path}), func(a *Attempt) {
			assert.Equal(t, safe, a.CheckByName() == nil, path)
			before, err := os.Stat(filepath.Join(dir, path))
			require.NoError(t, err)
			require.NoError(t, os.Rename(filepath.Join(dir, "home/ada/set"), filepath.Join(dir, "home/ada/moved")))
			mounted, err := os.Stat(a.State.Placed[0].Name())
			assert.Equal(t, safe, err == nil && os.SameFile(before, mounted), path)
		})
		assert.Equal(t, "COMPLETED", outcome(done))
	}
}

func TestALargeCopyIsMadeElsewhereOrElseHere(t *testing.T) {
	for _, refusal := range []error{nil, errors.New("no machine is free")} {
		asked := 0
		a, dir := newSharedArea(t, func(o *Options) {
			o.Copy = func(ctx context.Context, a *Attempt, _ int64) error {
				if asked++; refusal != nil {
					return refusal
				}
				return errors.Join(CopyHere(ctx, a.Dir), os.RemoveAll(filepath.Join(a.Stager.Directories.Shared, "home")))
			}
		})
		done := perform(t, a, readingShared(dir, true, despatch.InputPart{At: "set", Path: "home/ada/set"}), func(a *Attempt) {
			assert.FileExists(t, filepath.Join(a.Dir.Work(), "input/set/vis"))
			assert.EqualValues(t, len("home/ada/set/vis"), a.cloned)
		})
		assert.Equal(t, "COMPLETED", outcome(done))
		assert.Equal(t, 1, asked)
	}
}

func TestPromise13AnExecutorThatGetsASharedDirectoryKeepsWhatItHad(t *testing.T) {
	before := newArea(t)
	first := keeping("first", despatch.Storage{KeepSeconds: 3600})
	require.Equal(t, "COMPLETED", outcome(perform(t, before, first, write(t, "x"))))
	before.Close()

	a, _ := newSharedArea(t, func(o *Options) { o.Root = before.Root })
	found, err := a.Adopt(t.Context())
	require.NoError(t, err)
	require.Len(t, found, 1)
	a.Settle(first)
	second := keeping("second", despatch.Storage{KeepSeconds: 3600, Existing: true})
	second.Session.UUID = "second"
	assert.Equal(t, "COMPLETED", outcome(perform(t, a, second, func(a *Attempt) { assert.FileExists(t, filepath.Join(a.Dir.Work(), "keep/it/a")) })))
	third := executortest.Despatch("third", nil)
	third.Session.UUID = "third"
	perform(t, a, third, func(a *Attempt) { assert.Equal(t, a.Shared, filepath.Dir(string(a.Dir))) })

	a.sweepStorage(t.Context(), time.Now().Add(2*time.Hour))
	assert.NoDirExists(t, filepath.Join(a.Root, "storage/019a-storage"))
}

func TestALinkThatLeavesItsPartIsNotCloned(t *testing.T) {
	a, dir := newSharedArea(t)
	require.NoError(t, os.Symlink("../model", filepath.Join(dir, "home/ada/set/model")))
	done := perform(t, a, readingShared(dir, true, despatch.InputPart{At: "output/set", Path: "home/ada/set"}), func(*Attempt) {
		t.Error("the job has a link to nowhere, where the node would send the file")
	})
	assert.Equal(t, despatch.Failed, done.Outcome, "it is fetched instead")
}

func TestPromise22ResultsInTheSharedDirectoryHaveNothingOfAnUnchangedInput(t *testing.T) {
	a, dir := newSharedArea(t)
	require.NoError(t, os.Symlink("vis", filepath.Join(dir, "home/ada/set/link")))
	require.NoError(t, os.Mkdir(filepath.Join(dir, "home/ada/set/table"), 0o700))
	d := readingShared(dir, true, despatch.InputPart{At: "set", Path: "home/ada/set"})
	d.Shared = true
	var input string
	done := perform(t, a, d, func(a *Attempt) {
		input = filepath.Join(a.Dir.Work(), "input")
		require.NoError(t, os.Mkdir(filepath.Join(input, "made"), 0o700))
	})
	require.Equal(t, "COMPLETED", outcome(done))
	left, err := filepath.Glob(filepath.Join(input, "*"))
	require.NoError(t, err)
	assert.Equal(t, []string{filepath.Join(input, "made")}, left)
}

func TestPromise22ALinkInAReadOnlyDirectoryOfResultsIsMadeRelative(t *testing.T) {
	a, _ := newSharedArea(t)
	d := executortest.Despatch("linker", nil)
	d.Shared, d.Sequence[0].Run.Volumes = true, []despatch.Volume{{Path: "/output", Mode: despatch.ReadWrite}}
	var locked string
	done := perform(t, a, d, func(a *Attempt) {
		locked = filepath.Join(a.Dir.Work(), "output/locked")
		require.NoError(t, errors.Join(os.Mkdir(locked, 0o700), os.Symlink("/output/image", filepath.Join(locked, "link")), os.Chmod(locked, 0o500)))
	})
	defer os.Chmod(locked, 0o700)
	assert.Equal(t, "COMPLETED", outcome(done))
	target, _ := os.Readlink(filepath.Join(locked, "link"))
	assert.Equal(t, "../image", target)
}

func TestADirectoryThatIsReadInPlaceHidesNoOther(t *testing.T) {
	a, dir := newSharedArea(t)
	d := readingShared(dir, false, despatch.InputPart{Path: "home/ada/set"})
	other := readingShared(dir, false, despatch.InputPart{Path: "home/bob"}).Sequence[0]
	other.ID = "stage-2"
	d.Sequence = slices.Insert(d.Sequence, 1, other)
	attempt, err := a.Attempt(d, func(despatch.Update) {})
	require.NoError(t, err)
	_, err = attempt.Perform(t.Context(), func(context.Context, string, *despatch.Run) (*despatch.Completion, error) {
		assert.ErrorContains(t, attempt.Begin("run"), "two inputs would both be at /input")
		return nil, nil
	})
	require.NoError(t, err)
}

func TestAContainerIsToldOfAFileThatCannotBeLinked(t *testing.T) {
	a, dir := newSharedArea(t)
	d := readingShared(dir, false, despatch.InputPart{At: "x", Path: "home/ada/set/vis"})
	attempt, err := a.Attempt(d, func(despatch.Update) {})
	require.NoError(t, err)
	require.NoError(t, os.WriteFile(attempt.Dir.Join(linkedDir), nil, 0o600)) // in the place of the directory
	done, err := attempt.Perform(t.Context(), func(context.Context, string, *despatch.Run) (*despatch.Completion, error) { return nil, nil })
	require.NoError(t, err)
	assert.Contains(t, outcome(done), "by a hard link")
}
