package ivoa

import (
	"encoding/json"
	"fmt"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

// usesOf names each question that a location answers, with the answer.
func usesOf(l Location) string {
	var uses []string
	add := func(name string, value any, is bool) {
		if is {
			uses = append(uses, fmt.Sprint(name, "=", value))
		}
	}
	at, stored := l.Stored()
	upload, uploaded := l.Upload()
	results, isResults := l.Results()
	selection, selects := l.Selection()
	job, isLayer := l.Layer()
	below, inside := l.PathIn(Stored{"a", "home", "d/"})
	add("site", l.Site(), l.Site() != "")
	add("stored", at.Store+":"+at.Path, stored)
	add("upload", upload.Name, uploaded)
	add("results", results.Session+":"+results.Path, isResults)
	add("selection", selection.Session, selects)
	add("layer", job, isLayer)
	add("below", below, inside)
	add("directory", true, l.IsDirectory())
	add("invalid", true, l.Err() != nil)
	return strings.Join(uses, " ")
}

func TestEveryKindOfLocationInEveryUse(t *testing.T) {
	uploads := "starling://a/uploads/" + strings.Repeat("0a", 32)
	for _, tt := range []struct {
		text string
		kind LocationKind
		uses string
		// shown is "" if that is the text.
		shown string
	}{
		{"", External, "", ""},
		{"main.cwl", External, "", ""},
		{"https://h/d/", External, "directory=true", ""},
		{"https://u:SECRET@h/a@b?SECRET", External, "", "https://h/a@b"},
		{"https://u:SECRET/?@h/a?SECRET", External, "", "https://(hidden)"},
		{"https://u:SEC]RET/x@h/a", External, "", "https://(hidden)"},
		{"https://h{value}:80/a?user=u@h&SECRET", External, "", "https://h{value}:80/a"},
		{"https://[::1]/a@b?user=u@h&SECRET", External, "", "https://[::1]/a@b"},
		{"vos://h~v/{index}", External, "", ""},
		{uploads + "/a%20b", Upload, "site=a upload=a b", ""},
		{uploads + "/", Upload, "site=a upload= directory=true", ""},
		{uploads, Upload, "invalid=true", ""},
		{"STARLING://A/home/d/%23", InStore, "site=a stored=home:d/# below=#", ""},
		{"starling://b/home/d/", InStore, "site=b stored=home:d/ directory=true", ""},
		{"starling://a/sessions/J..0/", InStore, "site=a stored=sessions:J..0/ selection=J directory=true", ""},
		{"starling://a/sessions/J..0.layer/", InStore, "site=a stored=sessions:J..0.layer/ selection=J layer=J directory=true", ""},
		{"starling://*/home/d/", InStore, "directory=true invalid=true", ""},
		{"session:J/a%20b", OfJob, "results=J:a b", ""},
		{"session:J/..", OfJob, "results=J:.. invalid=true", ""},
		{"workdir:J", OfWorkdir, "layer=J", ""},
	} {
		plain := ParseLocation(tt.text)
		marked := plain.WithName("SECRET&").WithBytes(3).WithExisted(true).WithAbout(5)
		assert.Equal(t, []any{"SECRET&", int64(3), true, int64(5)}, []any{marked.Name(), marked.Bytes(), marked.Existed(), marked.About()})
		assert.Equal(t, plain.WithName("SECRET&").WithBytes(3), marked.WithoutAbout().WithExisted(false))
		assert.Equal(t, plain, marked.Address())
		assert.Equal(t, tt.text, plain.Unredacted())
		assert.NotContains(t, plain.Redacted().Unredacted(), "SECRET")
		assert.Equal(t, tt.uses, usesOf(plain), tt.text)
		if tt.shown == "" {
			tt.shown = tt.text
		}
		for _, l := range []Location{plain, marked} {
			assert.Equal(t, tt.kind, l.Kind(), tt.text)
			assert.Equal(t, tt.shown, l.String())
			assertKeptWhole(t, l)
			assertHidesSecrets(t, l)
		}
	}
}

func TestAPasswordWithAHashIsNotKeptAsAnOption(t *testing.T) {
	assert.Equal(t, "https://(hidden)", ParseLocation("https://u:ab#SECRET@h/a").Redacted().Unredacted())
}

func assertKeptWhole(t *testing.T, l Location) {
	t.Helper()
	stored, err := json.Marshal(l)
	require.NoError(t, err)
	var loaded Location
	require.NoError(t, json.Unmarshal(stored, &loaded))
	assert.Equal(t, l, loaded)
	for _, media := range []Media{JSON, YAML, XML} {
		request := &ExecutionRequest{Components: Components{Data: []DataResource{&SimpleDataResource{Location: l}}}}
		sent, err := Encode(media, Clone(request))
		require.NoError(t, err)
		var received ExecutionRequest
		_, err = Decode(media, sent, DefaultLimits(), &received)
		require.NoError(t, err)
		assert.Equal(t, l, LocationOf(received.Data[0]), string(sent))
	}
}

func assertHidesSecrets(t *testing.T, l Location) {
	t.Helper()
	assert.NotContains(t, fmt.Sprintf("%s %q %v %+v", l, l, l, &SimpleDataResource{Location: l}), "SECRET")
}

// Any text is kept, and its address is parsed alike with and without options.
func FuzzParseLocation(f *testing.F) {
	for _, seed := range []string{"https://u:p@h/a?b#size=1", "starling://a/home/%2F#existed&about=1", "session:1/%#name=", "workdir:1#x"} {
		f.Add(seed)
	}
	f.Fuzz(func(t *testing.T, text string) {
		l := ParseLocation(text)
		require.Equal(t, text, l.Unredacted())
		require.Equal(t, ParseLocation(l.Address().Unredacted()), l.Address())
		if !strings.Contains(text, "SECRET") {
			require.NotContains(t, ParseLocation(text+"?user=a@SECRET").String(), "SECRET")
		}
		require.True(t, l.WithExisted(true).Existed())
		require.False(t, l.WithExisted(false).Existed())
	})
}
