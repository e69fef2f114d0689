package work

import (
	"bytes"
	"context"
	"errors"
	"net/url"
	"os"
	"regexp"
	"strings"

	"starling/api/despatch"
	"starling/node/data/tree"
	"starling/node/executor"
)

// Announce reports stdout and stderr, so that they can be read while the
// program runs. It returns false, and reports nothing, while they aren't there.
func (a *Attempt) Announce(action string) bool {
	files := a.streams()
	if len(files) < 2 {
		return false
	}
	if a.announced { // for the run before, and it is the same files
		return true
	}
	a.announced = true
	for _, f := range files {
		a.Report.File(action, f)
	}
	return true
}

// streams are stdout and stderr as they are now.
func (a *Attempt) streams() []despatch.File {
	if !a.announced {
		a.Dir.Refresh()
	}
	var files []despatch.File
	for _, s := range []struct{ name, role string }{{StdoutFile, despatch.RoleStdout}, {StderrFile, despatch.RoleStderr}} {
		info, err := os.Stat(a.Dir.Join(s.name))
		if err != nil {
			continue
		}
		files = append(files, despatch.File{Name: s.name, Location: location(a.Dir.Join(s.name)), Bytes: info.Size(), Role: s.role})
	}
	return files
}

// finalStreams are stdout and stderr with their checksums, as far as they can be read and synced.
func (a *Attempt) finalStreams(ctx context.Context) (files []despatch.File, unsaved error) {
	if _, err := executor.AwaitDirectory(ctx); err != nil {
		return nil, err
	}
	root, err := tree.OpenRoot(string(a.Dir))
	if err != nil {
		return nil, err
	}
	defer root.Close()
	files = a.streams()
	for n := range files {
		whole, err := a.describe(ctx, root, files[n].Name, true)
		if err == nil {
			whole.Role, whole.Location = files[n].Role, files[n].Location
			files[n] = whole
		}
		unsaved = errors.Join(unsaved, err)
	}
	return files, unsaved
}

// maxLine bounds the line of stderr that becomes a failure's message.
const maxLine = 1000

// LastLine is the last line of the run's stderr that isn't empty, or the last error before it
// where that is a remark: workflow engines end with one.
func (a *Attempt) LastLine() string {
	in, err := os.Open(a.Dir.Join(StderrFile))
	if err != nil {
		return ""
	}
	defer in.Close()
	info, err := in.Stat()
	if err != nil {
		return ""
	}
	tail := make([]byte, max(0, min(info.Size()-a.Steps.Printed(StderrFile), 4*maxLine)))
	n, _ := in.ReadAt(tail, info.Size()-int64(len(tail)))
	tail = bytes.TrimSpace(tail[:n])
	line := tail[bytes.LastIndexByte(tail, '\n')+1:]
	if remark.Match(line) {
		if said := errorLine.FindAll(tail, -1); len(said) > 0 {
			line = said[len(said)-1]
		}
	}
	return strings.ToValidUTF8(string(line[:min(len(line), maxLine)]), "\uFFFD")
}

// How loggers begin lines: "INFO", "WARNING", "[2026-12-22T15:04:05] ERROR".
var (
	remark    = regexp.MustCompile(`^(\[[^\]]*\] ?)?(DEBUG|INFO|WARN(ING)?)\b`)
	errorLine = regexp.MustCompile(`(?m)^(\[[^\]]*\] ?)?(ERROR|CRITICAL|FATAL)\b.*`)
)

func location(file string) string {
	return (&url.URL{Scheme: "file", Path: file}).String()
}
