package tree

import (
	"bytes"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

// linkChange is the list of a job that has changed the target of the link "x" from one letter to another. A dash is no link.
// A digit before that is the round in which the job has left the link out.
func linkChange(step string) (list []byte) {
	if len(step)%2 == 1 {
		list, step = appendLine(nil, Entry{Path: "x", Kind: Omitted, Reason: reasonLeftOut + step[:1]}), step[1:]
	}
	if step == "" {
		return list
	}
	entry := func(target byte) Entry {
		if target == '-' {
			return Entry{Path: "x", Kind: Omitted}
		}
		return Entry{Path: "x", Kind: Link, Target: string(target)}
	}
	e := entry(step[1])
	e.Was = entry(step[0]).Version()
	return appendLine(list, e)
}

func applyMerge(t *testing.T, m *Merge, dir string) (*Update, error) {
	w, err := NewWriter(dir)
	require.NoError(t, err)
	defer w.Close()
	u, err := m.Plan(t.Context(), w)
	if err != nil {
		return nil, err
	}
	return u, u.Apply(w, func() error { return nil })
}

func TestChangesApplyToTheVersionThatTheirJobBeganWith(t *testing.T) {
	for name, c := range map[string]struct{ steps, want, conflict string }{
		"one after the other":           {"ab bc", "c", ""},
		"there and back and again":      {"ab ba ab", "b", ""},
		"deleted":                       {"ab b-", "", ""},
		"deleted and made again":        {"a- -c", "c", ""},
		"the same change twice":         {"ab bc ab", "c", ""},
		"only touched by another":       {"ab aa", "b", ""},
		"only touched before an edit":   {"zz", "a", ""},
		"touched, edited, then changed": {"zz ab", "b", ""},
		"partly here already":           {"za ab", "b", ""},
		"two branches":                  {"ab ac", "a", "x, by 0 and by 1"},
		"changed and deleted":           {"ab a-", "a", "x, by 0 and by 1"},
		"a join":                        {"ab ac 1ad", "d", ""},
		"a join beside another":         {"ab ac 1ad 1", "d", ""},
		"a step after one of two joins": {"ab ac 1 ad 1", "d", ""},
		"joins that differ":             {"ab ac 1ad 1ae 1af", "a", "x, by 2 and by 3"},
		"a join of joins":               {"ab ac 1ad 1ae 2af", "f", ""},
		"joins of different jobs":       {"ab ac 1 ad ae 1", "a", ""},
		"edited here too":               {"zb", "a", "x, by 0, which began with another version than the one on your machine"},
	} {
		t.Run(name, func(t *testing.T) {
			dir, m := t.TempDir(), new(Merge)
			require.NoError(t, os.Symlink("a", filepath.Join(dir, "x")))
			for job, step := range strings.Fields(c.steps) {
				require.NoError(t, m.Add(strconv.Itoa(job), bytes.NewReader(linkChange(step))))
			}
			u, err := applyMerge(t, m, dir)
			require.NoError(t, err)
			target, _ := os.Readlink(filepath.Join(dir, "x"))
			require.Equal(t, c.want, target)
			if c.conflict == "" {
				require.NoError(t, u.Conflicts())
			} else {
				require.ErrorContains(t, u.Conflicts(), c.conflict)
			}
		})
	}
}

// One join compares the first job with the second, and another with the third.
func TestJoinsThatShareAJobLeaveAllItsRivalsOut(t *testing.T) {
	join := func(steps ...string) (list []byte) {
		m := new(Merge)
		for _, step := range steps {
			require.NoError(t, m.Add(step, bytes.NewReader(linkChange(step))))
		}
		for _, line := range m.LeaveOut([]string{"x"}) {
			list = appendLine(list, line)
		}
		return list
	}
	dir, m := t.TempDir(), new(Merge)
	require.NoError(t, os.Symlink("a", filepath.Join(dir, "x")))
	for job, list := range [][]byte{linkChange("ab"), linkChange("ac"), join("ab", "ac"), linkChange("ad"), join("ab", "ad")} {
		require.NoError(t, m.Add(strconv.Itoa(job), bytes.NewReader(list)))
	}
	_, err := applyMerge(t, m, dir)
	require.NoError(t, err)
	target, _ := os.Readlink(filepath.Join(dir, "x"))
	require.Equal(t, "a", target)
}

// No list of changes reaches out of its directory.
func FuzzMerge(f *testing.F) {
	f.Add("l 777 - 0 - 0 up target=..\nd 755 - 0 - 0 up/new\n")
	f.Add("l 777 - 0 - 0 up target=..\no 0 - 0 - 0 up/neighbour was=directory\n")
	f.Add("o 0 - 0 - 0 ../neighbour was=directory\n")
	f.Fuzz(func(t *testing.T, list string) {
		top, m := t.TempDir(), new(Merge)
		require.NoError(t, os.Mkdir(filepath.Join(top, "neighbour"), 0o700))
		if m.Add("job", strings.NewReader(list)) == nil {
			_, _ = applyMerge(t, m, filepath.Join(top, "dir"))
		}
		require.NoError(t, RemoveAll(filepath.Join(top, "dir")))
		left, err := os.ReadDir(top)
		require.NoError(t, err)
		require.Len(t, left, 1)
	})
}
