package ivoa

import (
	"fmt"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

// A Location says of any text what the functions say that it replaces.
func FuzzLocationAgainstItsPredecessors(f *testing.F) {
	sum := strings.Repeat("ab", 32)
	for _, seed := range []string{
		"", "starling", "starling://a/home/x%20y/#existed", "STARLING://A/home/", "starling://*/home/a?b", "starling://a/uploads/" + sum + "/x/#size=3&name=y",
		"starling://a/uploads/" + sum + "/", "starling://a/uploads", "session:1/a%2/#name=x", "session:1/a/b/#name=x", "workdir:1#x", "starling://a/sessions/1..0.layer/",
		"https://u:p@h/a?s=1#sha256=" + sum + "&size=0&about=7&checksum=md5:" + sum[:32], "vos://a~b/c#ADLER-32:1f",
	} {
		f.Add(seed, "starling://a/home/")
	}
	f.Fuzz(func(t *testing.T, text, other string) {
		l := ParseLocation(text)
		require.Equal(t, text, l.Unredacted())
		require.Equal(t, HolderOf(text), l.Site())

		content, err := ParseContent(text)
		require.Equal(t, content, Content{l.Address().Unredacted(), l.Checksums(), l.Bytes(), l.About(), l.Name()})
		require.Equal(t, fmt.Sprint(err), fmt.Sprint(l.OptionsErr()))
		require.Equal(t, ParseLocation(content.Location), l.Address())

		at, isStored, err := ParseStored(text)
		got, valid := l.Stored()
		require.Equal(t, []any{at, isStored, isStored && err == nil}, []any{got, l.Kind() == InStore, valid})
		if isStored {
			require.Equal(t, fmt.Sprint(err), fmt.Sprint(l.Err()))
		}

		file, isOurs, err := ParseSent(text)
		upload, valid := l.Upload()
		require.Equal(t, []any{file, isOurs, isOurs && err == nil}, []any{upload, l.Kind() == InStore || l.Kind() == Upload, valid})
		if isOurs && !isStored {
			require.Equal(t, fmt.Sprint(err), fmt.Sprint(l.Err()))
		}

		results, isResults, err := ParseResultsOf(text)
		ofJob, is := l.Results()
		require.Equal(t, isResults, is)
		if isResults {
			require.Equal(t, err == nil, l.Err() == nil && l.OptionsErr() == nil)
		}
		if err == nil {
			require.Equal(t, results, ofJob)
		}

		job, isLayer := LayerOf(&SimpleDataResource{Location: text})
		layer, is := l.Layer()
		require.True(t, isLayer == is && (!is || job == layer))

		path, isInside := PathIn(other, text)
		dir, _ := ParseLocation(other).Stored()
		below, is := l.PathIn(dir)
		require.True(t, isInside == is && (!is || path == below))
	})
}
