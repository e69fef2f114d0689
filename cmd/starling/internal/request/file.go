package request

import (
	"bytes"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"go.yaml.in/yaml/v3"

	"starling/api/client"
	"starling/api/ivoa"
)

// maxFile bounds a request's file, in bytes; nodes usually take 1 MiB.
const maxFile = 64 << 20

// Read reads a request as it stands in a file, "-" being the standard input. Its
// form follows from the file's name, or where that says nothing from how it
// begins.
func Read(path string, stdin io.Reader) (client.Request, error) {
	source := stdin
	if path != "-" {
		f, err := os.Open(path)
		if err != nil {
			return client.Request{}, fmt.Errorf("read the request: %w", err)
		}
		defer f.Close()
		source = f
	}
	body, err := io.ReadAll(io.LimitReader(source, maxFile+1))
	if err != nil {
		return client.Request{}, fmt.Errorf("read the request: %w", err)
	}
	if len(body) > maxFile {
		return client.Request{}, fmt.Errorf("%s is larger than %d MiB, the limit for a request", path, maxFile>>20)
	}
	if len(bytes.TrimSpace(body)) == 0 {
		return client.Request{}, fmt.Errorf("%s is empty", path)
	}
	media := mediaOf(path, body)
	if media != ivoa.XML && !isRequest(body) {
		return client.Request{}, fmt.Errorf("%s is neither a request nor a workflow. A request must have an 'executable' field; a workflow file must be named *.cwl, *.smk or Snakefile", path)
	}
	return client.Request{Media: media, Body: body}, nil
}

// members are those of a request.
var members = []string{"executable", "compute", "storage", "data", "schedule", "costs", "metrics", "notify", "rerunOf", "partOf", "part"}

// isRequest reports whether a document may be meant as a request. What is wrong with one, the
// node says.
func isRequest(body []byte) bool {
	var document any
	if yaml.Unmarshal(body, &document) != nil {
		return bytes.ContainsAny(body, ":{") // with a slip in it
	}
	object, ok := document.(map[string]any)
	for name := range object {
		if slices.ContainsFunc(members, func(known string) bool { return strings.EqualFold(known, name) }) {
			return true
		}
	}
	return ok && len(object) == 0
}

func mediaOf(path string, body []byte) ivoa.Media {
	switch strings.ToLower(filepath.Ext(path)) {
	case ".json":
		return ivoa.JSON
	case ".yaml", ".yml":
		return ivoa.YAML
	case ".xml":
		return ivoa.XML
	}
	switch bytes.TrimSpace(body)[0] {
	case '{':
		return ivoa.JSON
	case '<':
		return ivoa.XML
	}
	return ivoa.YAML
}
