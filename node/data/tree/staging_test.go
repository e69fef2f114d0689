package tree

import (
	"bytes"
	"crypto/sha256"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
	"pgregory.net/rapid"
)

// layout is the content of a directory by path: "/" for a directory, ">TARGET" for a link, else a file's text.
type layout map[string]string

// parseLayout reads words of the form PATH=CONTENT.
func parseLayout(words string) layout {
	l := layout{}
	for word := range strings.FieldsSeq(words) {
		path, content, _ := strings.Cut(word, "=")
		l.put(path, content)
	}
	return l
}

func (l layout) below(dir string) layout {
	part := maps.Clone(l)
	maps.DeleteFunc(part, func(path, _ string) bool { return !Within(path, dir) })
	return part
}

// put replaces whatever is in the way. Empty content deletes.
func (l layout) put(path, content string) {
	maps.DeleteFunc(l, func(other, _ string) bool { return Within(other, path) })
	for ; path != "" && content != ""; path, _ = Split(path) {
		l[path], content = content, "/"
	}
}

func (l layout) entry(path string) Entry {
	switch content := l[path]; {
	case content == "":
		return Entry{Path: path, Kind: Omitted}
	case content == "/":
		return Entry{Path: path, Kind: Directory, Mode: 0o755}
	case content[0] == '>':
		return Entry{Path: path, Kind: Link, Target: content[1:]}
	default:
		return Entry{Path: path, Kind: File, Mode: 0o644, Size: int64(len(content)), SHA256: fmt.Sprintf("%x", sha256.Sum256([]byte(content)))}
	}
}

// differences returns the paths at or below which two layouts differ, as an executor lists them.
func (l layout) differences(other layout) []string {
	both := maps.Clone(l)
	maps.Copy(both, other)
	return slices.DeleteFunc(slices.SortedFunc(maps.Keys(both), Compare), func(path string) bool { return maps.Equal(l.below(path), other.below(path)) })
}

// project is a user's directory, and the jobs that have changed copies of it.
type project struct {
	t       require.TestingT
	dir     string
	merge   Merge
	results map[string]layout
}

func newProject(t require.TestingT, dir string, l layout) *project {
	p := &project{t: t, dir: dir, results: map[string]layout{}}
	p.write(l)
	return p
}

func (p *project) open() *Writer {
	w, err := NewWriter(p.dir)
	require.NoError(p.t, err)
	return w
}

func (p *project) read() layout {
	l := layout{}
	require.NoError(p.t, Walk(p.dir, Visitor{Enter: func(n *Node) error {
		e, err := n.Entry()
		switch {
		case Within(e.Path, StagingDir):
		case e.Kind == Directory:
			l[e.Path] = "/"
		case e.Kind == Link:
			l[e.Path] = ">" + e.Target
		default:
			content, err := os.ReadFile(filepath.Join(p.dir, e.Path))
			l[e.Path] = string(content)
			return err
		}
		return err
	}}))
	return l
}

func (p *project) write(l layout) {
	w := p.open()
	defer w.Close()
	before := p.read()
	for _, path := range before.differences(l) {
		if before[path] == l[path] {
			continue
		}
		if err := w.RemoveAll(path); !IsAbsent(err) {
			require.NoError(p.t, err)
		}
		if l[path] != "" {
			require.NoError(p.t, w.Put(l.entry(path), strings.NewReader(l[path])))
		}
	}
}

func (p *project) addJob(before, after layout) {
	var list []byte
	for _, path := range before.differences(after) {
		e := after.entry(path)
		e.Was = before.entry(path).Version()
		list = appendLine(list, e)
	}
	job := strconv.Itoa(len(p.results))
	p.results[job] = after
	require.NoError(p.t, p.merge.Add(job, bytes.NewReader(list)))
}

// mishap is what happens during a sync.
type mishap struct {
	diskFull   bool             // the downloads lack their last byte
	meanwhile  func()           // during the download
	beforeStep func() (ok bool) // false: the process is killed
}

func (p *project) sync(t *testing.T, m mishap) (*Update, error) {
	dir := p.open()
	defer dir.Root.Close()
	u, err := p.merge.Plan(t.Context(), dir)
	require.NoError(p.t, err)
	s, err := dir.Stage("ignore")
	require.NoError(p.t, err)
	defer s.Close()
	for job, files := range u.Files() {
		for from, e := range files {
			content := p.results[job][from]
			if m.diskFull {
				content = content[:len(content)-1]
			}
			require.NoError(p.t, os.WriteFile(filepath.Join(p.dir, StagingDir, StagedName(e)), []byte(content), 0o600))
		}
	}
	if m.meanwhile != nil {
		m.meanwhile()
	}
	before := p.read()
	if err := s.Prepare(t.Context(), u); err != nil {
		require.Equal(p.t, before, p.read())
		return u, err
	}
	for _, next := range s.steps(u) {
		if m.beforeStep != nil && !m.beforeStep() {
			return u, os.ErrProcessDone
		}
		if err := next(); err != nil {
			return u, err
		}
	}
	return u, dir.Close()
}

// editor makes random changes. No two have the same content, or size.
type editor struct {
	*rapid.T
	edits int
}

func (e *editor) edit(l layout, least, most int) layout {
	paths := rapid.SampledFrom([]string{"a", "b", "c", "a/x", "a/y", "b/x", "a/x/p", "a/x/q", "b/x/p"})
	l = maps.Clone(l)
	for range rapid.IntRange(least, most).Draw(e.T, "edits") {
		e.edits++
		text := strings.Repeat("x", e.edits)
		path, content := paths.Draw(e.T, "path"), rapid.SampledFrom([]string{text, text, "rename", "", "/", ">" + text, ">../b"}).Draw(e.T, "content")
		if content != "rename" {
			l.put(path, content)
			continue
		}
		moved, to := l.below(path), paths.Draw(e.T, "to")
		l.put(path, "")
		for _, from := range slices.SortedFunc(maps.Keys(moved), Compare) {
			l.put(to+from[len(path):], moved[from])
		}
	}
	return l
}

// Whatever happens, each local byte is still there, or a job of the sync had it and has replaced or deleted it.
func TestSyncLosesNothingThatNoJobHasReplaced(t *testing.T) {
	dir := filepath.Join(t.TempDir(), "project")
	rapid.Check(t, func(r *rapid.T) {
		require.NoError(r, RemoveAll(dir))
		e := &editor{T: r}
		first := e.edit(layout{}, 3, 8)
		p, last, replaced, disturbed := newProject(r, dir, first), first, map[[2]string]bool{}, false
		for range rapid.IntRange(1, 3).Draw(r, "jobs") {
			before := last
			if rapid.IntRange(0, 4).Draw(r, "branch") == 4 {
				before, disturbed = first, true
			}
			last = e.edit(before, 1, 4)
			p.addJob(before, last)
			for path, content := range before {
				replaced[[2]string{path, content}] = replaced[[2]string{path, content}] || last[path] != content
			}
		}
		mine := first
		check := func() {
			now := p.read()
			for path, content := range mine {
				require.True(r, now[path] == content || replaced[[2]string{path, content}], "%s was %q, and is %q", path, content, now[path])
			}
			mine = now
		}
		edit := func() {
			check()
			mine, disturbed = e.edit(mine, 1, 2), true
			p.write(mine)
		}
		for _, event := range rapid.SliceOfN(rapid.SampledFrom([]string{"kill", "edit", "edit in download", "edit in commit", "full"}), 0, 3).Draw(r, "events") {
			m, left := mishap{diskFull: event == "full"}, rapid.IntRange(1, 12).Draw(r, "step")
			switch event {
			case "edit":
				edit()
				continue
			case "edit in download":
				m.meanwhile = edit
			}
			m.beforeStep = func() bool {
				if left--; left == 0 && event == "edit in commit" {
					edit()
				}
				return left != 0 || event != "kill"
			}
			_, _ = p.sync(t, m)
			check()
		}

		before := mine
		u, err := p.sync(t, mishap{})
		require.NoError(r, err)
		require.NoDirExists(r, filepath.Join(dir, StagingDir))
		if check(); !disturbed {
			require.NoError(r, u.Conflicts())
			require.Equal(r, last, mine, "a repeated sync completes the work")
		}
		for _, path := range u.Paths(Conflict) {
			top, _, _ := strings.Cut(path, "/")
			require.Equal(r, before.below(top), mine.below(top), "a directory with a conflict stays whole")
			require.Subset(r, slices.Collect(maps.Keys(mine)), slices.Collect(maps.Keys(before)), "with a conflict nothing is deleted")
		}
	})
}

func TestAConflictLeavesTheUsersFilesUsable(t *testing.T) {
	for name, c := range map[string]struct{ sent, job, mine, gained string }{
		"in a subtable":                {"t/a=1 t/s/b=2", "t/a=3 t/s/b=4 new=5", "t/a=1 t/s/b=6", "new=5"},
		"the directory is a table":     {"table.dat=1 f=2", "table.dat=3 f=4", "table.dat=5 f=2", ""},
		"the target of a rename":       {"a/x=1", "b/x=1", "a/x=1 b/x=2", ""},
		"renamed, and written again":   {"a=1", "a=2 b=1", "a=1 b=3", ""},
		"another table loses a file":   {"t/a=1 t/b=2", "t/a=3 c=4", "t/a=1 t/b=2 c=5", ""},
		"a file for a fuller folder":   {"d/a=1", "d=2", "d/a=1 d/b=3", ""},
		"a folder has become her link": {"d/a=1", "d/a=1 d/b=2", "d=>e e/a=1", ""},
	} {
		t.Run(name, func(t *testing.T) {
			p := newProject(t, t.TempDir(), parseLayout(c.mine))
			p.addJob(parseLayout(c.sent), parseLayout(c.job))
			u, err := p.sync(t, mishap{})
			require.NoError(t, err)
			require.Error(t, u.Conflicts())
			require.Equal(t, parseLayout(c.mine+" "+c.gained), p.read())
		})
	}
}

func TestAnEditDuringTheDownloadStopsTheSync(t *testing.T) {
	inMemory, err := os.MkdirTemp("/dev/shm", "")
	require.NoError(t, err)
	defer os.RemoveAll(inMemory)
	p := newProject(t, inMemory, parseLayout("a=1 b=2"))
	p.addJob(p.read(), parseLayout("a=3 b=4"))
	_, err = p.sync(t, mishap{meanwhile: func() {
		file, err := os.OpenFile(filepath.Join(p.dir, "b"), os.O_RDWR, 0)
		require.NoError(t, err)
		defer file.Close()
		require.True(t, writeMapped(int(file.Fd())))
	}})
	require.EqualError(t, err, "b was changed here meanwhile")
	require.Equal(t, parseLayout("a=1 b=\x00"), p.read())
}

func TestSyncWithTwoNamesOfOneFile(t *testing.T) {
	for _, c := range []struct{ second, sent, job, want string }{
		{"b", "a=1 b=1", "a=2 b=3", "a=2 b=3"},
		{"b", "a=1 b=1", "a=2 b=1", "a=2 b=1"},
		{"A", "a=1", "A=1", "a=1 A=1"}, // as on a disk that ignores case
	} {
		p := newProject(t, t.TempDir(), parseLayout("a=1"))
		require.NoError(t, os.Link(filepath.Join(p.dir, "a"), filepath.Join(p.dir, c.second)))
		p.addJob(parseLayout(c.sent), parseLayout(c.job))
		_, err := p.sync(t, mishap{})
		require.NoError(t, err)
		require.Equal(t, parseLayout(c.want), p.read())
	}
}

func TestTheLogsOfRunsGetTheSameNamesInAnyOrder(t *testing.T) {
	var first layout
	for _, order := range []string{"123", "321", "2132"} {
		p := newProject(t, t.TempDir(), parseLayout("all.log=0"))
		for _, run := range order {
			p.addJob(p.read(), parseLayout("all.log=0"+string(run)))
		}
		_, err := p.sync(t, mishap{})
		require.NoError(t, err)
		if first == nil {
			first = p.read()
		}
		require.Equal(t, first, p.read())
	}
	require.ElementsMatch(t, []string{"01", "02", "03"}, slices.Collect(maps.Values(first)))
}

func TestASyncThatIsKilledAtAnyStepCanBeRepeated(t *testing.T) {
	before, after := parseLayout("file=1 dir/sub/a=2 link=>dir t/a=3 t/b=4"), parseLayout("file/file=1 dir=2 link/c=5 t=>u u/a=3 u/b=6")
	for steps, killed := 0, true; killed; steps++ {
		p, left := newProject(t, t.TempDir(), before), steps
		p.addJob(before, after)
		_, err := p.sync(t, mishap{beforeStep: func() bool { left--; return left >= 0 }})
		killed = left < 0
		require.Equal(t, killed, err != nil)
		_, err = p.sync(t, mishap{})
		require.NoError(t, err)
		require.Equal(t, after, p.read(), "killed after %d steps", steps)
	}
}
