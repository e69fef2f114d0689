package software_test

import (
	"net/http"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"starling/api/ivoa/imagename"
	"starling/api/wire"
	"starling/node/data/software"
	"starling/node/data/software/softwaretest"
)

var onDocker = software.Wanted{Format: wire.Docker}

func (w *world) choose(t *testing.T, reference string, wanted software.Wanted) (software.Choice, error) {
	t.Helper()
	name, may := w.Name(reference)
	require.True(t, may, reference)
	return w.Choose(t.Context(), alice, name, wanted)
}

func TestANameStandsForAnImage(t *testing.T) {
	w := newWorld(t)
	for reference, want := range map[string]string{
		"ska:wsclean":                     "images.example.org/ska/wsclean:3.10@" + softwaretest.Digest,
		"ska:wsclean@3.9":                 "images.example.org/ska/wsclean:3.9",
		"SKA:WSClean@v3.9":                "images.example.org/ska/wsclean:3.9",
		"ska:wsclean:docker-wsclean@3.4":  "images.example.org/ska/wsclean:3.4",
		"ska:wsclean:docker-wsclean":      "images.example.org/ska/wsclean:3.10@" + softwaretest.Digest,
		"ska:wsclean@4.0-alpha":           "images.example.org/ska/wsclean:4.0-alpha",
		"ska:wsclean:sif-wsclean@3.10":    "",
		"old:carta":                       "images.example.org/skaha/carta:5.0",
		"ska:finder:docker-finder@1.2":    "images.example.org/ska/finder:1.2",
		"ska:finder@1.20":                 "",
		"ska:wsclean:docker-wsclean@3.10": "images.example.org/ska/wsclean:3.10@" + softwaretest.Digest,
	} {
		choice, err := w.choose(t, reference, onDocker)
		assert.Equal(t, want == "", err != nil, "%s: %v", reference, err)
		assert.Equal(t, want, choice.Location, reference)
	}
	choice, err := w.choose(t, "ska:wsclean@3.10", software.Wanted{Format: wire.Docker, Architecture: "arm64"})
	require.NoError(t, err)
	assert.Equal(t, "images.example.org/ska/wsclean:3.10-arm", choice.Location)
	choice, err = w.choose(t, "ska:wsclean@3.10", software.Wanted{Format: wire.Singularity})
	require.NoError(t, err)
	assert.Equal(t, "https://images.example.org/wsclean-3.10.sif", choice.Location)
	choice, err = w.choose(t, "ska:wsclean@3.4", onDocker)
	require.NoError(t, err)
	assert.Equal(t, "ska:wsclean:docker-wsclean@3.10", choice.Newest)
}

func TestNamesOfNothingSayWhatWasMeant(t *testing.T) {
	w := newWorld(t)
	for reference, want := range map[string]string{
		"ska:wscelan@3.4":                "ska knows no software \"ska:wscelan@3.4\"; did you mean ska:wsclean?",
		"ska:o'brien@1":                  "ska knows no software \"ska:o'brien@1\"; `starling software` lists what there is",
		"ska:":                           "ska knows no software \"ska:\"; `starling software` lists what there is",
		"ska:wsclean@3.5":                "ska:wsclean has no version 3.5; it has 4.0-alpha (ALPHA), 3.10, 3.9, 3.4 (DEPRECATED)",
		"ska:finder":                     "ska:finder has no stable version; name one of those that there are: 1.2 (BETA)",
		"ska:wsclean:sif-wsclean@3.10":   "ska:wsclean:sif-wsclean@3.10 has no docker image that fits; it has: singularity amd64",
		"ska:wsclaen":                    "there is no such software, so that it is an image; did you mean ska:wsclean?",
		"ska:mine":                       "there is no such software, so that it is an image",
		"ska:wsclean:docker-wscleen@3.9": "ska knows no software \"ska:wsclean:docker-wscleen@3.9\"; did you mean ska:wsclean:docker-wsclean?",
	} {
		_, err := w.choose(t, reference, onDocker)
		assert.EqualError(t, err, want, reference)
	}
}

// What runs as an image goes on doing so, whether the service answers or not.
func TestImagesAreNoNames(t *testing.T) {
	w := newWorld(t)
	w.Set(func(s *softwaretest.Service) { s.Down = http.StatusServiceUnavailable })
	digest := "@sha256:" + strings.Repeat("0a", 32)
	for _, image := range []string{
		"ska", "ska:3.4", "ska:latest", "ska:3", "ska" + digest, "ska:wsclean" + digest, "python:wsclean", "debian:bookworm", "ska/wsclean", "ska/wsclean:3.4",
		"docker://ska:wsclean", "docker.io/library/ska:wsclean", "localhost:5000/ska:wsclean", "ghcr.io/ska:wsclean", "ska:443/wsclean:3.4", "https://ska:wsclean@x/y",
	} {
		_, may := w.Name(image)
		assert.False(t, may, image)
	}
	assert.Empty(t, w.Asked())
	_, may := (*software.Finder)(nil).Name("ska:wsclean@3.4")
	assert.False(t, may)
}

func TestWhereNobodyAnswersTheAnswerIsNo(t *testing.T) {
	w := newWorld(t)
	w.Set(func(s *softwaretest.Service) { s.Down = http.StatusServiceUnavailable })
	_, err := w.choose(t, "ska:wsclean@3.4", onDocker)
	assert.EqualError(t, err, "ska:wsclean@3.4 can't be looked up: ska: it answers Service Unavailable: out of order")
	_, err = w.choose(t, "ska:wsclean", onDocker)
	assert.ErrorContains(t, err, "; if it is an image, write docker.io/library/ska:wsclean")
}

// A name that could be an image's, too, is one only where there is such a program.
func FuzzNamesAndImages(f *testing.F) {
	finder := software.NewFinder(software.Options{Services: []software.Known{{Name: "ska"}}})
	f.Cleanup(finder.Close)
	for _, seed := range []string{"ska:wsclean@3.4", "ska:3.4", "ska:", "ska::@", "ska@", "ska:a/b", "SKA:x"} {
		f.Add(seed)
	}
	f.Fuzz(func(t *testing.T, reference string) {
		if _, may := finder.Name(reference); !may {
			return
		}
		assert.NotContains(t, reference, "/")
		if _, err := imagename.Parse(reference); err == nil {
			assert.Regexp(t, `^ska:[A-Za-z_][\w.-]*$`, reference)
		}
	})
}

func TestAVersionIsNotTakenForOneWithTheSameNumbers(t *testing.T) {
	w, versions := newWorld(t), []string{"3.4-1", "3.4.1", "1.01", "1.1"}
	w.Set(func(s *softwaretest.Service) {
		for _, v := range versions {
			s.Rows = append(s.Rows, softwaretest.Row{URI: "ska:fit@" + v, Status: "STABLE", Kind: "DOCKER", Location: "fit:" + v})
		}
	})
	for _, v := range versions {
		choice, err := w.choose(t, "ska:fit@"+v, onDocker)
		require.NoError(t, err)
		assert.Equal(t, "fit:"+v, choice.Location)
	}
}
