package workflow

import (
	"context"
	"maps"
	"os"
	"path/filepath"

	"starling/api/ivoa"
	"starling/cmd/starling/internal/upload"
)

// A bundle is a run's whole directory in archives. Nodes of earlier releases refuse it, so it is
// used only where single attachments don't do.

// needsBundle reports whether the files are too many for attachments, overlap, or would lose their mode.
func (f files) needsBundle() bool {
	for path, size := range f {
		for above := filepath.Dir(path); above != filepath.Dir(above); above = filepath.Dir(above) {
			if f[above] == wholeDirectory { // one attachment would hide the other
				return true
			}
		}
		if info, err := os.Stat(path); err == nil && size != wholeDirectory && info.Mode()&0o111 != 0 && Language(path) == "" {
			return true
		}
	}
	return len(f) > mostFiles
}

func hasLargeParameters(w *ivoa.Workflow) bool {
	return max(len(w.Parameters), len(w.ParametersText)) > ivoa.MaxParameters
}

// bundle sends files and directories, given by their names in the run, and large parameters.
func (s Source) bundle(ctx context.Context, w *ivoa.Workflow, places map[string]string) error {
	if hasLargeParameters(w) {
		dir, err := os.MkdirTemp("", "starling-parameters-")
		if err != nil {
			return err
		}
		defer os.RemoveAll(dir)
		places = maps.Clone(places)
		for name, content := range map[string][]byte{ivoa.ParametersFile: w.Parameters, ivoa.ParametersTextFile: []byte(w.ParametersText)} {
			places[name] = filepath.Join(dir, name)
			if err := os.WriteFile(places[name], content, 0o600); err != nil {
				return err
			}
		}
		w.Parameters, w.ParametersText, w.ParametersAttached = nil, "", true
	}
	all, err := upload.Gather(places)
	if err != nil {
		return err
	}
	for _, what := range all.LeftOut {
		s.Warn("not sent: " + what)
	}
	locations, err := s.Send(ctx, all.Parcels("", "the workflow's files"))
	for _, location := range locations {
		w.Attachments = append(w.Attachments, ivoa.Attachment{Name: "./", Location: location})
	}
	return err
}
