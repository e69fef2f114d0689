package typed

import (
	"crypto/sha256"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"path"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"golang.org/x/sys/unix"
	"pgregory.net/rapid"

	"starling/node/data/tree"
)

// ownRefusals are the reasons for which Starling may refuse what GNU's tools do.
var ownRefusals = regexp.MustCompile(`replaces a file only if|a file can't replace|same file|into itself|lies in it`)

// On any tree, cp, mv and rm leave what GNU's do. Or they fail, and have done a part of that and nothing else.
func TestPromise25CpMvAndRmDoWhatGNUsDoOrRefuse(t *testing.T) {
	t.Parallel()
	bare.open(t)
	status, _, said := bare.types(t, t.TempDir(), "touch here && starling cp here home:gnu/")
	require.Zero(t, status, said)
	homes, err := filepath.Glob(filepath.Join(bare.node.Data, "shared", "home", "*", "gnu"))
	require.NoError(t, err)
	require.Len(t, homes, 1)
	scratch := t.TempDir()
	ours := machines{site: filepath.Join(homes[0], "w"), laptop: filepath.Join(scratch, "ours", "w")}
	gnus := machines{site: filepath.Join(scratch, "site", "w"), laptop: filepath.Join(scratch, "laptop", "w")}

	rapid.Check(t, func(rt *rapid.T) {
		entries := drawTree(rt)
		for _, dir := range []string{ours.site, ours.laptop, gnus.site, gnus.laptop} {
			plant(rt, dir, entries)
		}
		c := drawCommand(rt, entries, gnus)
		before, links := ours.read(rt), gnus.hardLinks()
		gnuStatus, _, gnuSaid := bare.types(t, gnus.laptop, c.gnu)
		if strings.Contains(gnuSaid, "will not create hard link") {
			rt.Skip("GNU's cp can't copy a directory that it reaches by two paths, and so has no result to compare")
		}
		if strings.Contains(gnuSaid, "for reading: No such file") {
			rt.Skip("GNU's cp removes the link at its target first, also if its source is reached by that link")
		}
		if gnus.hardLinks() > links {
			rt.Skip("with -u, GNU's cp replaces a target that it should keep by a hard link, if two sources are one file")
		}
		status, _, said := bare.types(t, ours.laptop, c.starling)
		want, got := gnus.read(rt), ours.read(rt)
		rt.Logf("%v\n$ %s\n%s\n$ %s\n%s", entries, c.gnu, gnuSaid, c.starling, said)

		if status == 0 {
			require.Equal(rt, want, got)
			return
		}
		if gnuStatus == 0 {
			require.Regexp(rt, ownRefusals, said)
		}
		for _, name := range slices.Concat(slices.Collect(maps.Keys(before)), slices.Collect(maps.Keys(got))) {
			require.Contains(rt, []string{before[name], want[name]}, got[name], name)
			gnuKeeps := slices.Contains(slices.Collect(maps.Values(want)), before[name])
			if gnuKeeps && strings.HasPrefix(before[name], "file") {
				require.Contains(rt, slices.Collect(maps.Values(got)), before[name], "%s is lost", name)
			}
		}
	})
}

// planted is an entry of a random tree.
type planted struct {
	path, kind string
	target     string // of a link, as it reads; of a hard link, the path of its file
	size       int
	modified   int64 // Unix seconds
}

// drawTree returns the directories s and t. They have few names, so that those collide, and links often lead
// to their twins.
func drawTree(t *rapid.T) []planted {
	entries := []planted{{path: "s", kind: "directory"}, {path: "t", kind: "directory"}}
	directories, files, all := []string{"s", "t"}, []string(nil), []string{"s", "t"}
	kinds := []string{"file", "link", "directory", "file", "link", "hard link"}
	for range rapid.IntRange(4, 14).Draw(t, "entries") {
		dir := rapid.SampledFrom(directories).Draw(t, "directory")
		e := planted{
			path:     path.Join(dir, rapid.SampledFrom([]string{"a", "b", "c"}).Draw(t, "name")),
			kind:     rapid.SampledFrom(kinds).Draw(t, "kind"),
			modified: rapid.Int64Range(1e9, 1e9+2).Draw(t, "modified"),
		}
		switch {
		case slices.Contains(all, e.path) || e.kind == "hard link" && files == nil:
			continue
		case e.kind == "directory":
			directories = append(directories, e.path)
		case e.kind == "file":
			e.size = rapid.SampledFrom([]int{20, 20, 20, tree.MaxPacked + 1}).Draw(t, "size")
			files = append(files, e.path)
		case e.kind == "hard link":
			e.target = rapid.SampledFrom(files).Draw(t, "file")
		default:
			to := rapid.SampledFrom(append([]string{twin(e.path), twin(e.path), "/input/a"}, all...)).Draw(t, "target")
			e.target = to
			if !path.IsAbs(to) {
				e.target, _ = filepath.Rel(dir, to)
			}
		}
		entries, all = append(entries, e), append(all, e.path)
	}
	return entries
}

// twin is the same path in the other directory.
func twin(name string) string { return map[byte]string{'s': "t", 't': "s"}[name[0]] + name[1:] }

// plant makes a directory anew. Each file's content is its path, so that no two are equal.
func plant(t *rapid.T, dir string, entries []planted) {
	require.NoError(t, os.RemoveAll(dir))
	require.NoError(t, os.MkdirAll(dir, 0o755))
	for _, e := range entries {
		at := filepath.Join(dir, e.path)
		switch e.kind {
		case "directory":
			require.NoError(t, os.Mkdir(at, 0o755))
		case "link":
			require.NoError(t, os.Symlink(e.target, at))
		case "hard link":
			require.NoError(t, os.Link(filepath.Join(dir, e.target), at))
		default:
			require.NoError(t, os.WriteFile(at, []byte(e.path), 0o644))
			require.NoError(t, os.Truncate(at, int64(e.size)))
		}
		times := []unix.Timespec{unix.NsecToTimespec(time.Now().UnixNano()), {Sec: e.modified}}
		require.NoError(t, unix.UtimesNanoAt(unix.AT_FDCWD, at, times, unix.AT_SYMLINK_NOFOLLOW))
	}
}

// machines are a directory in the user's home and one on her machine.
type machines struct{ site, laptop string }

// read describes all that is in them, by path. It leaves out what Starling doesn't keep: which names are hard links.
func (m machines) read(t *rapid.T) map[string]string {
	found := map[string]string{}
	for machine, dir := range map[string]string{"site": m.site, "laptop": m.laptop} {
		require.NoError(t, filepath.Walk(dir, func(name string, info fs.FileInfo, err error) error {
			require.NoError(t, err)
			text := "directory"
			if info.Mode().IsRegular() {
				content, err := os.ReadFile(name)
				require.NoError(t, err)
				text = fmt.Sprintf("file %.4x %v %d", sha256.Sum256(content), info.Mode(), info.ModTime().UnixNano())
			} else if !info.IsDir() {
				target, err := os.Readlink(name)
				require.NoError(t, err)
				text = "link to " + target
			}
			found[machine+name[len(dir):]] = text
			return nil
		}))
	}
	return found
}

// twinCommands are the same command for Starling and for GNU's tools.
type twinCommands struct{ starling, gnu string }

func drawCommand(t *rapid.T, entries []planted, gnus machines) twinCommands {
	source := rapid.SampledFrom(entries).Draw(t, "source")
	other := rapid.SampledFrom(entries).Draw(t, "other").path
	targets := []string{twin(source.path), path.Dir(twin(source.path)), other, other + "/new"}
	target := rapid.SampledFrom(targets).Draw(t, "target")
	if above, err := os.Stat(filepath.Join(gnus.site, path.Dir(target))); err != nil || !above.IsDir() {
		target = other // Starling would make the missing directories
	}
	tool := rapid.SampledFrom([]string{"cp", "mv", "upload", "download", "rm"}).Draw(t, "tool")
	from := source.path
	if source.kind == "directory" {
		from += rapid.SampledFrom([]string{"/*", "", "/."}).Draw(t, "form")
	}
	atSite := func(name string) twinCommands {
		return twinCommands{"'home:gnu/w/" + name + "'", gnus.site + "/" + name}
	}
	a, b := atSite(from), atSite(target)
	switch tool {
	case "rm":
		flags := rapid.SampledFrom([]string{"-r", "", "-rf"}).Draw(t, "flags")
		return twinCommands{"starling rm " + flags + " " + a.starling, "rm " + flags + " " + a.gnu}
	case "mv":
		return twinCommands{"starling mv " + a.starling + " " + b.starling, "mv " + a.gnu + " " + b.gnu}
	case "upload":
		a = twinCommands{from, from}
	case "download":
		b = twinCommands{target, target}
	}
	flags := rapid.SampledFrom([]string{"-r", "-rn", "-ru"}).Draw(t, "flags")
	if (tool == "download" || flags == "-ru") && landsOnLink(gnus, from, target) { // rapid draws another case
		t.Skip("no flag of GNU's cp follows a link at the target of a single file, but none within a directory")
	}
	// As the manual says: a link that is named as a source is followed, each name of a hard link becomes a file, and a
	// file replaces a link at the target.
	return twinCommands{
		starling: fmt.Sprintf("starling cp %s %s %s", flags, a.starling, b.starling),
		gnu:      fmt.Sprintf("cp -aH --no-preserve=links --remove-destination %s %s %s", flags, a.gnu, b.gnu),
	}
}

// hardLinks counts the names of files beyond their first.
func (m machines) hardLinks() (count int) {
	var files []fs.FileInfo
	for _, dir := range []string{m.site, m.laptop} {
		_ = filepath.Walk(dir, func(_ string, info fs.FileInfo, err error) error {
			if err != nil || !info.Mode().IsRegular() {
				return nil
			}
			if slices.ContainsFunc(files, func(other fs.FileInfo) bool { return os.SameFile(info, other) }) {
				count++
			}
			files = append(files, info)
			return nil
		})
	}
	return count
}

// landsOnLink reports whether one of the files that a pattern names has a link at its target.
func landsOnLink(m machines, pattern, target string) bool {
	sources, _ := filepath.Glob(filepath.Join(m.site, pattern))
	return slices.ContainsFunc(sources, func(source string) bool {
		at := filepath.Join(m.laptop, target)
		if into, err := os.Stat(at); err == nil && into.IsDir() {
			at = filepath.Join(at, filepath.Base(source))
		}
		file, unread := os.Stat(source)
		_, notLink := os.Readlink(at)
		return unread == nil && !file.IsDir() && notLink == nil
	})
}
