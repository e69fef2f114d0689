package node

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"starling/api/despatch"
	"starling/api/ivoa"
)

// sendTree sends a manifest and its pack, and returns the completion that names them.
func (w *world) sendTree(d *despatch.Despatch, manifest, pack string) despatch.Completion {
	file := func(role, text string) *despatch.File {
		_, err := w.send(robot, d, d.Fence, role, role, text, true)
		require.NoError(w.t, err)
		return &despatch.File{Name: role, Role: role, Bytes: int64(len(text)), SHA256: sumOf(text)}
	}
	return despatch.Completion{Fence: d.Fence, Key: "done", Time: time.Now(), Outcome: despatch.Completed,
		Manifest: &despatch.Manifest{File: *file(despatch.RoleManifest, manifest), Pack: file(despatch.RolePack, pack)}}
}

func TestResultsOfAManifestAreListedInPagesAndReadByTheirAliases(t *testing.T) {
	inTime(t, func(t *testing.T) {
		w, s, d := remote(t, time.Hour)
		manifest := strings.Join([]string{
			"d 755 - 0 - 0 a", "d 755 - 0 - 0 a/empty", "f 600 - 3 " + sumOf("one") + " 0 a/x",
			"d 755 - 0 - 3 b", "f 644 - 3 " + sumOf("two") + " 3 b/x%09y alias=b/x%2509y", "l 777 - 0 - 6 c target=a/x",
		}, "\n") + "\n"
		_, err := w.Dispatch.Complete(t.Context(), robot, ref(t, d), w.sendTree(d, manifest, "onetwo"))
		require.NoError(t, err)

		for limit := 1; limit <= 5; limit++ {
			var names []string
			for after, more := "", true; more; {
				page, err := w.Sessions.ListFiles(t.Context(), alice, id(t, s), after, limit)
				require.NoError(t, err)
				assert.EqualValues(t, 2, page.Totals.Files)
				for _, e := range page.Entries {
					names, after = append(names, e.Name()), e.Path
				}
				more = page.More
			}
			assert.Equal(t, []string{"a/empty", "a/x", "b/x%09y", "c"}, names, "pages of %d", limit)
		}
		for _, name := range []string{"b/x\ty", "b/x%09y"} {
			content, _, err := w.Sessions.OpenFile(t.Context(), alice, id(t, s), name)
			assert.Equal(t, "two", contentOf(t, content, err))
		}
		_, _, err = w.Sessions.OpenOutput(t.Context(), bob, id(t, s), despatch.RolePack)
		assert.Error(t, err, "it is alice's")
	})
}

func TestACompletionWithAWrongManifestIsRefused(t *testing.T) {
	inTime(t, func(t *testing.T) {
		w, _, d := remote(t, time.Hour)
		for manifest, why := range map[string]string{
			"f 644 - 0 - 0 ../x\n":                   "leads out",
			"f 644 - 9 " + sumOf("short") + " 0 x\n": "the pack has 5 bytes, but its files add up to 9",
		} {
			_, err := w.Dispatch.Complete(t.Context(), robot, ref(t, d), w.sendTree(d, manifest, "short"))
			assert.ErrorContains(t, err, why)
		}
	})
}

func TestPromise14AnAttemptFailsThatListsMoreFilesThanAreKept(t *testing.T) {
	inTime(t, func(t *testing.T) {
		w, s, d := remote(t, time.Hour)
		files := make([]despatch.File, despatch.MaxListed+1)
		for i := range files {
			files[i] = despatch.File{Name: fmt.Sprint(i), Location: "https://example.org/f"}
		}
		_, err := w.Dispatch.Report(t.Context(), robot, ref(t, d), despatch.Updates{Fence: d.Fence, Updates: []despatch.Update{{Key: "1", Type: despatch.FileSeen, File: &files[0]}}}, 0)
		require.NoError(t, err)

		_, err = w.Dispatch.Complete(t.Context(), robot, ref(t, d), despatch.Completion{Fence: d.Fence, Key: "done", Time: time.Now(), Outcome: despatch.Completed, Files: files[1:]})

		require.NoError(t, err)
		ended, err := w.Sessions.Session(t.Context(), alice, id(t, s))
		require.NoError(t, err)
		assert.Equal(t, ivoa.SessionFailed, ended.Phase)
		assert.Contains(t, w.allMessages(s), "more than 10000 files")
	})
}
