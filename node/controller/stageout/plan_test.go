package stageout

import (
	"io"
	"io/fs"
	"iter"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"starling/api/ivoa"
	"starling/node/broker/request"
	"starling/node/data/tree"
)

// fakeResults are entries without content.
type fakeResults []tree.Entry

func (f fakeResults) Entries(from string) iter.Seq2[tree.Entry, error] {
	return func(yield func(tree.Entry, error) bool) {
		for _, e := range f {
			if tree.Compare(e.Path, from) >= 0 && !yield(e, nil) {
				return
			}
		}
	}
}

func (fakeResults) Open(tree.Entry) (io.ReadSeekCloser, error) { return nil, fs.ErrNotExist }

// written are results with these paths. "a/" is a directory, and "a -> b" a link.
func written(names ...string) (all fakeResults) {
	for _, name := range names {
		e := tree.Entry{Path: name, Kind: tree.File}
		if path, is := strings.CutSuffix(name, "/"); is {
			e = tree.Entry{Path: path, Kind: tree.Directory, Modified: time.Unix(1, 0)}
		}
		if path, target, is := strings.Cut(name, " -> "); is {
			e = tree.Entry{Path: path, Kind: tree.Link, Target: target}
		}
		all = append(all, e)
	}
	slices.SortFunc(all, func(a, b tree.Entry) int { return tree.Compare(a.Path, b.Path) })
	return all
}

func planOf(t *testing.T, of fakeResults, wanted ...ivoa.TaskResult) *plan {
	results, err := openResults(of)
	require.NoError(t, err)
	return &plan{results: results, sendings: sendingsOf(wanted...), volumes: []string{"/out"}}
}

// said is what a plan sends where, as "file > location", or its error.
func said(p *plan) string {
	var lines []string
	for parcel, err := range p.parcels() {
		if err != nil {
			return reasonOf(err)
		}
		lines = append(lines, parcel.Path+" > "+parcel.Location.Unredacted())
	}
	return strings.Join(lines, "\n")
}

func sendingsOf(results ...ivoa.TaskResult) (all []request.Sending) {
	for _, r := range results {
		all = append(all, request.Sending{TaskResult: r})
	}
	return all
}

func sent(t *testing.T, result ivoa.TaskResult, names ...string) string {
	return said(planOf(t, written(names...), result))
}

func TestWhichFilesAreSentWhere(t *testing.T) {
	files := []string{"out/b.fits", "out/a.fits", "out/.hidden.fits", "out/sub/c.fits", "out/sub/deep/d 1.txt", "out/sub2/e.txt", "out/1[x].txt", "stray"}
	for _, tt := range []struct {
		result ivoa.TaskResult
		want   string
	}{
		{ivoa.TaskResult{Path: "/out/a.fits", Location: ivoa.ParseLocation("https://x/y?sig=1")}, "out/a.fits > https://x/y?sig=1"},
		{ivoa.TaskResult{Path: "/out/*.fits", Prefix: "/out", Location: ivoa.ParseLocation("https://x/d/")}, "out/a.fits > https://x/d/a.fits\nout/b.fits > https://x/d/b.fits"},
		{ivoa.TaskResult{Path: "/out/*.fits", Prefix: "/out/", Location: ivoa.ParseLocation("https://x/d/")}, "out/a.fits > https://x/d/a.fits\nout/b.fits > https://x/d/b.fits"},
		{ivoa.TaskResult{Path: "/out/*.fits", Location: ivoa.ParseLocation("https://x/d/")}, "out/a.fits > https://x/d/out/a.fits\nout/b.fits > https://x/d/out/b.fits"},
		{ivoa.TaskResult{Path: "/out/*/?.fits", Prefix: "/out", Location: ivoa.ParseLocation("https://x/d/?sig=1")}, "out/sub/c.fits > https://x/d/sub/c.fits?sig=1"},
		{ivoa.TaskResult{Path: "/out/[!b].fits", Prefix: "/out", Location: ivoa.ParseLocation("https://x/d/")}, "out/a.fits > https://x/d/a.fits"},
		{ivoa.TaskResult{Path: "/out/[[:alpha:]].fits", Prefix: "/out", Location: ivoa.ParseLocation("https://x/d/")}, "out/a.fits > https://x/d/a.fits\nout/b.fits > https://x/d/b.fits"},
		{ivoa.TaskResult{Path: `/out/1\[x].txt`, Prefix: "/out", Location: ivoa.ParseLocation("https://x/d/")}, "out/1[x].txt > https://x/d/1%5Bx%5D.txt"},
		{ivoa.TaskResult{Path: "/out/sub/", Location: ivoa.ParseLocation("starling://a/home/r/")}, "out/sub/c.fits > starling://a/home/r/c.fits\nout/sub/deep/d 1.txt > starling://a/home/r/deep/d%201.txt"},
		{ivoa.TaskResult{Path: "/out/sub*/", Prefix: "/out", Location: ivoa.ParseLocation("https://x/d/")},
			"out/sub/c.fits > https://x/d/sub/c.fits\nout/sub/deep/d 1.txt > https://x/d/sub/deep/d%201.txt\nout/sub2/e.txt > https://x/d/sub2/e.txt"},
		{ivoa.TaskResult{Path: "/out/*.csv", Prefix: "/out", Location: ivoa.ParseLocation("https://x/d/")}, `the result "/out/*.csv" was not written; the job wrote: /out/.hidden.fits, /out/1[x].txt, /out/a.fits, /out/b.fits, /out/sub/c.fits and 3 more`},
		{ivoa.TaskResult{Path: "/out/su/", Location: ivoa.ParseLocation("https://x/d/")}, `the result "/out/su/" was not written; the job wrote: /out/.hidden.fits, /out/1[x].txt, /out/a.fits, /out/b.fits, /out/sub/c.fits and 3 more`},
		{ivoa.TaskResult{Path: "/out/*", Prefix: "/out/a.fits", Location: ivoa.ParseLocation("https://x/d/")}, `"/out/1[x].txt" isn't below the prefix "/out/a.fits" of the results "/out/*"`},
	} {
		assert.Equal(t, tt.want, sent(t, tt.result, files...), "%+v", tt.result)
	}
	assert.Equal(t, `the result "/out/a" was not written, nor any other file`, sent(t, ivoa.TaskResult{Path: "/out/a", Location: ivoa.ParseLocation("https://x/a")}))
	assert.Empty(t, sent(t, ivoa.TaskResult{Path: "/out/", Location: ivoa.ParseLocation("https://x/d/")}), "a volume may be empty")
}

func TestTwoFilesNeverMeetAtOnePlace(t *testing.T) {
	a, b := ivoa.TaskResult{Path: "/out/a", Location: ivoa.ParseLocation("https://x/y?sig=secret")}, ivoa.TaskResult{Path: "/out/b", Location: ivoa.ParseLocation("https://x/y?sig=secret")}
	assert.Equal(t, "out/a > https://x/y?sig=secret", said(planOf(t, written("out/a", "out/b"), a, a)))
	assert.Equal(t, "two results would be sent to https://x/y: /out/a and /out/b", said(planOf(t, written("out/a", "out/b"), a, b)))
}

func TestDirectoriesAndLinksAreMatchedToo(t *testing.T) {
	names := []string{"out/", "out/x.ms/", "out/x.ms/EMPTY/", "out/x.ms/a", "out/none/", "out/ms -> x.ms", "out/file -> ms/../x.ms/a", "out/loop -> loop", "out/far -> /out/x.ms"}
	const whole = "out/x.ms/EMPTY > to/EMPTY\nout/x.ms/a > to/a"
	for path, want := range map[string]string{
		"/out/x.ms/": whole, "/out/x.ms": whole, "/out/ms": whole, "/out/ms/": whole,
		"/out/*.ms":  "out/x.ms/EMPTY > to/x.ms/EMPTY\nout/x.ms/a > to/x.ms/a",
		"/out/f*":    "out/far > to/far\nout/file > to/file",
		"/out/none/": "out/none > to",
		"/out/file":  "out/x.ms/a > to",
		"/out/ms/a":  "out/x.ms/a > to",
		"/out/loop":  "out/loop > to",
		"/out/far":   "out/far > to",
	} {
		assert.Equal(t, want, sent(t, ivoa.TaskResult{Path: path, Prefix: "/out", Location: ivoa.ParseLocation("to")}, names...), path)
	}
}

// Places in the order of the last release are on disk.
func TestADeliveryThatAnOlderReleaseBeganKeepsItsOrder(t *testing.T) {
	p := planOf(t, written("out/a/b", "out/a-b", "out/a0"),
		ivoa.TaskResult{Path: "/out/", Location: ivoa.ParseLocation("x")}, ivoa.TaskResult{Path: "/out/a*", Prefix: "/out", Location: ivoa.ParseLocation("y")})
	p.legacy = true
	assert.Equal(t, "out/a-b > x/a-b\nout/a/b > x/a/b\nout/a0 > x/a0\nout/a-b > y/a-b\nout/a0 > y/a0", said(p))
}

// Of more files than are listed, some would be missing without a word.
func TestADirectoryIsRefusedIfNotAllResultsAreKnown(t *testing.T) {
	full := written("out/a")
	for i := range maxListed {
		full = append(full, tree.Entry{Path: "out/b" + strconv.Itoa(100_000+i), Kind: tree.File})
	}
	expired := append(written("out/a"), tree.Entry{Path: unlisted, Kind: tree.Omitted, Reason: "it has expired"})
	for _, results := range []fakeResults{full, expired} {
		for at, refused := range map[string]bool{"/out/": true, "/out": true, "/out/*": true, "/out/a": false} {
			got := said(planOf(t, results, ivoa.TaskResult{Path: at, Location: ivoa.ParseLocation("https://x/d")}))
			assert.Equal(t, refused, strings.HasPrefix(got, "the files of"), at)
		}
	}
}

func TestLinksOfATaskOfTESStandForTheirContent(t *testing.T) {
	p := planOf(t, written("out/", "out/a/", "out/a/b -> ../b", "out/a/f -> ../b/x", "out/a/gone -> /etc/x", "out/b/", "out/b/a -> ../a", "out/b/x"),
		ivoa.TaskResult{Path: "/out/a/", Location: ivoa.ParseLocation("to")}, ivoa.TaskResult{Path: "/out/*.fits", Location: ivoa.ParseLocation("to")})
	p.sendings[0].FromTES, p.sendings[1].FromTES = true, true
	assert.Equal(t, strings.Join([]string{
		"out/a/b > to/b/a/b", "out/b/x > to/b/a/f", "out/a/gone > to/b/a/gone", "out/b/x > to/b/x", "out/b/x > to/f", "out/a/gone > to/gone",
	}, "\n"), said(p))
}

// Engines find the files that were left at a site by these paths.
func TestPromise14FilesBehindALinkedDirectoryHaveTheLinksPath(t *testing.T) {
	of := written("out/", "out/a/", "out/a/l -> ../real", "out/b.ms -> real", "out/real/", "out/real/f -> x", "out/real/x")
	for path, want := range map[string][]string{
		"/out/a/":       {"/out/a/l/f > to/l/f", "/out/a/l/x > to/l/x"},
		"/out/b.ms/":    {"/out/b.ms/f > to/f", "/out/b.ms/x > to/x"},
		"/out/*.ms/":    {"/out/b.ms/f > to/b.ms/f", "/out/b.ms/x > to/b.ms/x"},
		"/out/*/x":      {"/out/b.ms/x > to/b.ms/x", "/out/real/x > to/real/x"},
		"/out/b.ms/x*":  {"/out/b.ms/x > to/b.ms/x"},
		"/out/[b].ms/x": {"/out/b.ms/x > to/b.ms/x"},
		"/out/*.fits":   nil,
	} {
		p := planOf(t, of, ivoa.TaskResult{Path: path, Prefix: "/out", Location: ivoa.ParseLocation("to")})
		p.sendings[0].FromTES = true
		var got []string
		for parcel, err := range p.parcels() {
			require.NoError(t, err, path)
			got = append(got, parcel.Written()+" > "+parcel.Location.Unredacted())
		}
		assert.Equal(t, want, got, path)
	}
}
