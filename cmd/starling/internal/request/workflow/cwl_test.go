package workflow

import (
	"archive/tar"
	"fmt"
	"io"
	"os"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"starling/api/ivoa"
	"starling/cmd/starling/internal/upload"
)

func TestOnlyReferencesAreTakenForFiles(t *testing.T) {
	place(t, map[string]string{
		"tool": `#!/usr/bin/env cwl-runner
cwlVersion: v1.2
$schemas: [EDAM.owl, gone.owl, "https://example.org/x.owl"]
inputs:
  run: int
  path: string
  location: string
  unused: {type: File, default: {class: File, path: gone.txt}}
  cube: {type: File, secondaryFiles: [.idx], default: {class: File, location: m31%2Bm33.fits}}
steps: {$import: steps.yaml}`,
		"steps.yaml": "{one: {run: one.cwl, in: {run: run}}}", "one.cwl": "{}",
		"EDAM.owl": "", "m31+m33.fits": "", "m31+m33.fits.idx": "", "int": "",
		"d/in.yaml": `{a: {class: File, location: "item%20%231"}, b: {class: File, path: 50%}, c: {class: File, location: "_:x", contents: x}, run: 1, path: p, location: l}`,
		"d/item #1": "", "d/50%": "",
	})
	w, names, err := readHere(t, "tool", "d/in.yaml")
	require.NoError(t, err)
	assert.Equal(t, CWL, w.Type)
	assert.Equal(t, []string{"EDAM.owl", "d/50%", "d/item #1", "m31+m33.fits", "m31+m33.fits.idx", "one.cwl", "steps.yaml", "tool"}, names)
	assert.Contains(t, w.ParametersText, `{a: {class: File, location: "d/item %231"}, b: {class: File, path: "d/50%25"}`)
}

func TestContainersAreDeclared(t *testing.T) {
	for document, want := range map[string]string{
		"{inputs: {DockerRequirement: 'null'}}": "",
		"{hints: [{class: DockerRequirement}]}": ivoa.ContainersHinted,
		"{hints: {DockerRequirement: {}}, steps: [{requirements: {DockerRequirement: {dockerPull: linc}}}]}": ivoa.ContainersRequired,
		"{requirements: [{$import: image.yaml}]}":                                                            ivoa.ContainersRequired,
	} {
		place(t, map[string]string{"a.cwl": document, "image.yaml": "{class: DockerRequirement, dockerPull: linc}"})
		w, _, err := readHere(t, "a.cwl", "")
		require.NoError(t, err)
		assert.Equal(t, want, w.Containers, document)
		assert.Equal(t, want == ivoa.ContainersRequired, slices.Equal(w.Images, []string{"linc"}), document)
	}
}

// bundled reads a workflow that goes in archives. It returns their files' contents and their links'
// targets, by name.
func bundled(t *testing.T, s Source) (*ivoa.Workflow, map[string]string) {
	t.Helper()
	found := map[string]string{}
	s.Warn = func(string) {}
	s.Send = oneByOne(func(p upload.Parcel) (string, error) {
		content, err := p.Open()
		require.NoError(t, err)
		defer content.Close()
		for archive := tar.NewReader(content); ; {
			h, err := archive.Next()
			if err == io.EOF {
				return "starling://a/", nil
			}
			require.NoError(t, err)
			body, err := io.ReadAll(archive)
			require.NoError(t, err)
			found[strings.TrimSuffix(h.Name, "/")] = string(body) + h.Linkname
		}
	})
	w, err := s.Read(t.Context())
	require.NoError(t, err)
	require.Equal(t, []ivoa.Attachment{{Name: "./", Location: ivoa.ParseLocation("starling://a/")}}, w.Attachments)
	return w, found
}

func TestPromise14ManyFilesAndLargeParametersAreSent(t *testing.T) {
	contents, parameters := map[string]string{"a.cwl": "{}"}, "tables:\n"
	for i := range 1500 {
		name := fmt.Sprintf("%080d.csv", i)
		contents["data/"+name] = name
		parameters += "- {class: File, path: " + name + "}\n"
	}
	contents["data/in.yaml"] = parameters
	place(t, contents)
	w, found := bundled(t, Source{File: "a.cwl", Parameters: "data/in.yaml"})
	assert.True(t, w.ParametersAttached)
	assert.Empty(t, w.Parameters)
	assert.Len(t, found, 1503)
	for _, file := range []string{ivoa.ParametersFile, ivoa.ParametersTextFile} {
		assert.Equal(t, 1500, strings.Count(found[file], `"data/0`), file)
	}
}

func TestAWorkdirGoesWholeWithWhatIsNamedOutsideOfIt(t *testing.T) {
	place(t, map[string]string{
		"w/a.cwl": "{}", "w/computed.txt": "c", "w/real/b": "b", "far/x": "x", "far/y": "y", "z": "z",
		"w/in.yaml": "f: [{class: File, path: near/b}, {class: File, path: far/x}, {class: File, path: ../z}]",
	})
	require.NoError(t, os.Symlink("real", "w/near"))
	require.NoError(t, os.Symlink("../far", "w/far"))
	w, found := bundled(t, Source{File: "w/a.cwl", Parameters: "w/in.yaml", Workdir: "w"})
	assert.Equal(t, "w/a.cwl", w.URL.Unredacted())
	delete(found, "w/in.yaml")
	assert.Equal(t, map[string]string{
		"w": "", "w/a.cwl": "{}", "w/computed.txt": "c", "w/real": "", "w/real/b": "b", "w/near": "real", "w/far/x": "x", "z": "z",
	}, found)
}
