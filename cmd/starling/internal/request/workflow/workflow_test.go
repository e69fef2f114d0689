package workflow

import (
	"context"
	"encoding/base64"
	"os"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"starling/api/ivoa"
	"starling/cmd/starling/internal/upload"
)

// place has the test work in a new directory with these files, by their names.
func place(t *testing.T, contents map[string]string) {
	t.Chdir(t.TempDir())
	for name, text := range contents {
		require.NoError(t, os.MkdirAll(filepath.Dir(name), 0o755))
		require.NoError(t, os.WriteFile(name, []byte(text), 0o600))
	}
}

func oneByOne(send func(upload.Parcel) (string, error)) func(context.Context, []upload.Parcel) ([]ivoa.Location, error) {
	return func(_ context.Context, parcels []upload.Parcel) (locations []ivoa.Location, err error) {
		for _, p := range parcels {
			location, err := send(p)
			if err != nil {
				return nil, err
			}
			locations = append(locations, ivoa.ParseLocation(location))
		}
		return locations, nil
	}
}

func readHere(t *testing.T, file, parameters string) (*ivoa.Workflow, []string, error) {
	t.Helper()
	send := oneByOne(func(p upload.Parcel) (string, error) { return "starling://a/" + p.Name, nil })
	w, err := Source{File: file, Parameters: parameters, Send: send, Warn: func(string) {}}.Read(context.Background())
	if err != nil {
		return nil, nil, err
	}
	var names []string
	for _, a := range w.Attachments {
		names = append(names, a.Name)
	}
	return w, names, nil
}

func TestACWLWorkflowGoesWithAllThatItNames(t *testing.T) {
	place(t, map[string]string{
		"flows/main.cwl": `
cwlVersion: v1.2
steps:
  - {run: ../tools/sort.cwl}
  - {run: "#inner"}
  - run: {class: CommandLineTool, requirements: [{types: [{$import: types.yaml}]}], doc: {$include: readme.txt}}`,
		"tools/sort.cwl":  `{"cwlVersion": "v1.2", "inputs": {"a": {"default": {"class": "File", "location": "lines.txt"}}}, "path": "https://example.org/x"}`,
		"tools/lines.txt": "a", "flows/types.yaml": "[]", "flows/readme.txt": "b", "flows/other.cwl": "c",
		"data/in.yaml":  `{table: {class: File, path: m 31.csv}, more: [{class: Directory, location: maps}], far: {class: File, location: "https://example.org/m"}, n: yes, path: x}`,
		"data/m 31.csv": "1", "data/maps/a": "2", "data/maps/b/c": "3",
	})
	w, names, err := readHere(t, "flows/main.cwl#main", "data/in.yaml")
	require.NoError(t, err)
	assert.Equal(t, []string{
		"data/m 31.csv", "data/maps/a", "data/maps/b/c", "flows/main.cwl", "flows/readme.txt", "flows/types.yaml", "tools/lines.txt", "tools/sort.cwl",
	}, names)
	assert.Equal(t, "flows/main.cwl#main", w.URL.Unredacted())
	assert.Equal(t, CWL, w.Type)
	assert.JSONEq(t, `{"table": {"class": "File", "path": "data/m 31.csv"}, "more": [{"class": "Directory", "location": "data/maps"}],
		"far": {"class": "File", "location": "https://example.org/m"}, "n": "yes", "path": "x"}`, string(w.Parameters))
}

// An index, or the like, goes with the file beside which it lies.
func TestSecondaryFilesGoAlong(t *testing.T) {
	place(t, map[string]string{
		"main.cwl": `
cwlVersion: v1.2
steps: [{run: tool.cwl}]
inputs:
  cube: {type: File, secondaryFiles: [.idx, ^.hdr, {pattern: "^^.txt", required: false}, $(self.basename).x]}`,
		"tool.cwl":         `{"cwlVersion": "v1.2", "inputs": {"a": {"secondaryFiles": ".md5?"}}}`,
		"in.yaml":          `cube: {class: File, path: data/m31.fits.gz}`,
		"data/m31.fits.gz": "", "data/m31.fits.gz.idx": "", "data/m31.fits.hdr": "", "data/m31.txt": "", "data/m31.fits.gz.md5": "", "data/m33.txt": "",
	})
	_, names, err := readHere(t, "main.cwl", "in.yaml")
	require.NoError(t, err)
	assert.Equal(t, []string{"data/m31.fits.gz", "data/m31.fits.gz.idx", "data/m31.fits.gz.md5", "data/m31.fits.hdr", "data/m31.txt", "main.cwl", "tool.cwl"}, names)
}

func TestASnakefileMayHaveASuffix(t *testing.T) {
	assert.Equal(t, SMK, Language("rules/Snakefile_imaging"))
	assert.Empty(t, Language("Snakefile_maker.py"))
}

func TestASnakefileGoesWithWhatItReads(t *testing.T) {
	place(t, map[string]string{
		"Snakefile": `
configfile: "config.yaml"
include: "rules/plot.smk"
rule all:
    input: "results/all.png"   # "config.yaml"
rule sort:
    input: "data/{sample}.csv"
    output: "results/{sample}.txt"
    shell: "sort {input} >{output}"`,
		"rules/plot.smk": "rule plot:\n  input: 'results/a.txt'\n  output:\n    'results/all.png'\n  script: 'plot.py'",
		"rules/plot.py":  "", "config.yaml": "a: 1", "data/a.csv": "", "data/b.csv": "", "data/c.txt": "",
		"results/a.txt": "old", "results/all.png": "old", "more.yaml": "{files: [data/c.txt]}",
	})
	w, names, err := readHere(t, "Snakefile", "more.yaml")
	require.NoError(t, err)
	assert.Equal(t, []string{"Snakefile", "config.yaml", "data/a.csv", "data/b.csv", "data/c.txt", "rules/plot.py", "rules/plot.smk"}, names)
	assert.Equal(t, "Snakefile", w.URL.Unredacted())
	assert.Equal(t, SMK, w.Type)
}

func TestTheStandardLayoutGoesWithItsDirectories(t *testing.T) {
	place(t, map[string]string{
		"workflow/Snakefile": `
configfile: "config/config.yaml"
OUT = "results"
rule image:
    input: lambda w: config["data"] + "/" + w.field + ".ms", "models/{field}.sky"
    output: directory(OUT + "/{field}.image")`,
		"workflow/schemas/config.yaml": "", "config/config.yaml": "data: raw", "resources/beam": "", "raw/a.ms/table": "", "models/a.sky/sources": "",
		"results/a.image/.snakemake_timestamp": "", "results/a.image/pixels": "", "results/old": "", "unrelated/notes": "",
		".snakemake/metadata/" + base64.URLEncoding.EncodeToString([]byte("results/old")): "{}",
	})
	_, names, err := readHere(t, "workflow/Snakefile", "")
	require.NoError(t, err)
	assert.Equal(t, []string{"config/config.yaml", "models/a.sky/sources", "raw/a.ms/table", "resources/beam", "workflow/Snakefile", "workflow/schemas/config.yaml"}, names)
}

func TestWhatIsMissingIsNamed(t *testing.T) {
	place(t, map[string]string{
		"a.cwl": "{cwlVersion: v1.2, steps: [{run: b.cwl}]}", "c.cwl": "cwlVersion: v1.2", "list.yaml": "[1]", "bad.yaml": "{", "in.yaml": "{f: {class: File, path: gone.csv}}",
		"d/Snakefile": `include: "../c.cwl"`,
	})
	for _, c := range []struct{ file, parameters, why string }{
		{"a.cwl", "", "a.cwl refers to b.cwl, which doesn't exist"},
		{"c.cwl", "in.yaml", "in.yaml refers to gone.csv, which doesn't exist"},
		{"c.cwl", "list.yaml", "list.yaml has no parameters"},
		{"c.cwl", "bad.yaml", "bad.yaml: yaml"},
		{"gone.cwl", "", "gone.cwl: no such file"},
	} {
		_, _, err := readHere(t, c.file, c.parameters)
		assert.ErrorContains(t, err, c.why)
	}
	t.Chdir("d")
	_, _, err := readHere(t, "Snakefile", "")
	assert.ErrorContains(t, err, "c.cwl is outside the current directory")
}

func TestAWorkflowMayBeAtAURL(t *testing.T) {
	place(t, map[string]string{"in.yaml": "{f: {class: File, path: a.csv}}", "a.csv": ""})
	w, names, err := readHere(t, "https://example.org/flows/sort.cwl", "in.yaml")
	require.NoError(t, err)
	assert.Equal(t, []string{"a.csv"}, names)
	assert.Equal(t, "https://example.org/flows/sort.cwl", w.URL.Unredacted())
	assert.JSONEq(t, `{"f": {"class": "File", "path": "a.csv"}}`, string(w.Parameters))
}
