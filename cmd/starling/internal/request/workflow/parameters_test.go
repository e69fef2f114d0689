package workflow

import (
	"encoding/json"
	"path"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

func TestPromise14ParametersStayAsTheyWereWritten(t *testing.T) {
	const written = "# night one\r\na: 0123\r\nb: 2024-03-01\r\nc: [1.0, +2., -.5e3, 1e999]\r\nd: &d {0: low, x: '7'}\r\n" +
		"e: 123456789012345678901234\r\nf: {<<: *d, x: ~}\r\ng: [12:30:00, .nan, True, no, 1_000]\r\n"
	utf16 := "\xff\xfe"
	for _, c := range written {
		utf16 += string(c) + "\x00"
	}
	for _, saved := range []string{written, "\ufeff" + written, utf16} {
		place(t, map[string]string{"Snakefile": "", "in.yaml": saved})
		w, _, err := readHere(t, "Snakefile", "in.yaml")
		require.NoError(t, err)
		assert.Equal(t, written, w.ParametersText)
		assert.Equal(t, `{"a":"0123","b":"2024-03-01","c":[1.0,2.0,-0.5e3,1e999],"d":{"0":"low","x":"7"},"e":123456789012345678901234,`+
			`"f":{"0":"low","x":null},"g":["12:30:00",".nan",true,"no","1_000"]}`, string(w.Parameters))
	}
}

func TestOnlyThePathsOfFilesThatMoveAreRewritten(t *testing.T) {
	place(t, map[string]string{"a.cwl": "cwlVersion: v1.2", "in/a": "", "in/it's": "", "in/p.yaml": `name: &n a # 1.0
é: [{class: File, path: a, size: 01}, {class: File, location: 'it''s'}, {class: File, path: *n}]
b: &b
  class: File
  path: !!str "\x61"
c: {<<: *b}
`})
	w, _, err := readHere(t, "a.cwl", "in/p.yaml")
	require.NoError(t, err)
	assert.Equal(t, `name: &n a # 1.0
é: [{class: File, path: "in/a", size: 01}, {class: File, location: "in/it's"}, {class: File, path: "in/a"}]
b: &b
  class: File
  path: !!str "in/a"
c: {<<: *b}
`, w.ParametersText)
}

func TestParametersThatWouldLoseValuesAreRefused(t *testing.T) {
	for written, why := range map[string]string{
		"a: 1\n---\nb: 2\n": "line 2: a second document",
		"a: 1\na: 2\n":      "line 2: a is given twice",
		"a: &a [*a]\n":      "nested too deeply",
		"[1, 2]: a\n":       "line 1: a key must be",
		"a: caf\xe9\n":      "save the file as UTF-8",
		"# nothing\n":       "has no parameters",
	} {
		place(t, map[string]string{"Snakefile": "", "in.yaml": written})
		_, _, err := readHere(t, "Snakefile", "in.yaml")
		assert.ErrorContains(t, err, why, written)
	}
}

// Whatever can be read can be written as JSON, and stays as it is while no file moves.
func FuzzParameters(f *testing.F) {
	f.Add("a: &a {class: File, path: 'x', 0: +1.}\r\nb: [*a, {<<: [*a], location: y}]\nc: !!float 1\n")
	f.Fuzz(func(t *testing.T, source string) {
		root, values, err := parse(source)
		if err != nil {
			return
		}
		_, err = json.Marshal(values)
		require.NoError(t, err)
		p := parameters{text: source}
		if found := fileNames(root, nil); len(found) > 0 {
			p.paths = []mention{{found[0], resolve(found[0]).Value}}
		}
		same, _, err := p.relocate(path.Clean)
		require.NoError(t, err)
		require.Equal(t, source, same)
		_, _, _ = p.relocate(func(string) string { return "moved" }) // may be refused, but must not panic
	})
}
