package submission

import (
	"bytes"
	"cmp"
	"io"
	"maps"
	"os"
	"path/filepath"
	"slices"

	"golang.org/x/term"

	"starling/cmd/starling/internal/cli"
	"starling/cmd/starling/internal/upload"
)

// isStream reports whether a script can be read only once, or only by this process.
func isStream(path string) bool {
	info, err := os.Stat(path)
	return path == "/dev/stdin" || slices.Contains([]string{"/dev/fd", "/proc/self/fd"}, filepath.Dir(path)) ||
		err == nil && !info.Mode().IsRegular() && !info.IsDir()
}

// spool copies such a script to a temporary file, which Close removes.
func (q *Request) spool(stdin io.Reader, path string) error {
	from, name := stdin, "the standard input"
	if path != "/dev/stdin" {
		file, err := os.Open(path)
		if err != nil {
			return err
		}
		defer file.Close()
		from, name = file, path
	}
	const advice = "name a job script, or a command with --wrap"
	if file, is := from.(*os.File); from == nil || is && term.IsTerminal(int(file.Fd())) {
		return cli.Usage(advice)
	}
	body, err := io.ReadAll(io.LimitReader(from, maxScript+1))
	switch {
	case err != nil:
		return err
	case len(bytes.TrimSpace(body)) == 0:
		return cli.Usage("%s is empty: %s", name, advice)
	case len(body) > maxScript:
		return cli.Usage("%s is larger than %d MiB: save the script as a file", name, maxScript>>20)
	}
	dir, err := os.MkdirTemp("", "starling-")
	if err != nil {
		return err
	}
	q.spooled, q.spooledFrom = filepath.Join(dir, "sbatch"), path // Slurm's name for such a job
	return os.WriteFile(q.spooled, body, 0o644)
}

// forgetSpooled keeps a rerun from reading the temporary file again: anybody may have made one of its name since.
func (q *Request) forgetSpooled() {
	path, _ := filepath.Abs(q.spooled) // the upload has done the same
	q.sources = slices.DeleteFunc(q.sources, func(s *upload.Source) bool {
		return slices.Contains(slices.Collect(maps.Values(s.Files)), path)
	})
}

// scriptName is what messages call the job script.
func (q *Request) scriptName(path string) string { return cmp.Or(q.spooledFrom, path) }

// Close removes the temporary file that AsSbatch may have made.
func (q *Request) Close() {
	if q.spooled != "" {
		_ = os.RemoveAll(filepath.Dir(q.spooled)) // the job doesn't depend on it
	}
}
