package workflow

import (
	"errors"
	"fmt"
	"io"
	"io/fs"
	"net/url"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"starling/api/cwl"

	"go.yaml.in/yaml/v3"
)

// read reads a document in YAML or JSON.
func read(path string) (document any, err error) {
	body, err := readFile(path)
	if err != nil {
		return nil, err
	}
	if err := yaml.Unmarshal(body, &document); err != nil {
		return nil, fmt.Errorf("%s: %w", path, err)
	}
	return document, nil
}

// readFile reads a document, which may come through a pipe.
func readFile(path string) ([]byte, error) {
	file, err := os.Open(path)
	if errors.Is(err, fs.ErrNotExist) {
		return nil, fmt.Errorf("there is no file %s", path)
	}
	if err != nil {
		return nil, err
	}
	defer file.Close()
	body, err := io.ReadAll(io.LimitReader(file, mostRead+1))
	if len(body) > mostRead {
		return nil, fmt.Errorf("%s is over %d MiB, which is too large for a workflow document", path, mostRead>>20)
	}
	return body, err
}

// finder finds the files that a workflow and its parameters name. What only an engine can compute goes with
// Source.Workdir.
type finder struct {
	files
	documents map[string]any  // by their paths
	patterns  map[string]bool // of secondary files
	data      []string        // the files that may have secondary files
}

func newFinder(f files) *finder {
	return &finder{files: f, documents: map[string]any{}, patterns: map[string]bool{}}
}

// document adds a CWL document with all that it names. Within are the members around its import.
func (r *finder) document(path string, within []string) error {
	_, seen := r.documents[path]
	if _, err := r.add(path); err != nil || seen {
		return err
	}
	document, err := read(path)
	if err != nil {
		return err
	}
	r.documents[path] = document
	findPatterns(document, r.patterns)
	return r.value(document, path, within)
}

// value looks through a part of a document. Within are the members that lead to it.
func (r *finder) value(value any, path string, within []string) error {
	switch value := value.(type) {
	case []any:
		for _, one := range value {
			if err := r.value(one, path, within); err != nil {
				return err
			}
		}
	case map[string]any:
		for member, one := range value {
			if err := r.value(one, path, append(slices.Clip(within), member)); err != nil {
				return err
			}
			if name, ok := one.(string); ok && isData(value) && (member == "location" || member == "path") {
				if err := r.addData(locate(name, filepath.Dir(path))); err != nil && !absent(err) { // a default may never be used
					return err
				}
			}
		}
	case string:
		return r.link(value, path, within)
	}
	return nil
}

func isData(object map[string]any) bool {
	return object["class"] == "File" || object["class"] == "Directory"
}

// link adds the file that a string names, if it stands where CWL has references.
func (r *finder) link(name, path string, within []string) (err error) {
	if len(within) == 0 {
		return nil
	}
	outer, member := within[:len(within)-1], within[len(within)-1]
	isImport, isRun := member == "$import" || member == "$mixin", member == "run" && isStep(outer)
	if !isImport && !isRun && member != "$include" && member != "$schemas" {
		return nil
	}
	switch at := locate(name, filepath.Dir(path)); {
	case at == "":
	case isImport:
		err = r.document(at, outer)
	case isRun:
		err = r.document(at, nil)
	default:
		_, err = r.add(at)
	}
	if !absent(err) {
		return err
	}
	if member == "$schemas" { // engines only warn
		return nil
	}
	return fmt.Errorf("%s refers to %s, which doesn't exist", path, name)
}

// isStep reports whether members lead to a step, in a list or by its name.
func isStep(within []string) bool {
	n := len(within)
	return n > 0 && within[n-1] == "steps" && (n == 1 || within[n-2] != "inputs" && within[n-2] != "in") || n > 1 && within[n-2] == "steps"
}

// load is a cwl.Loader of the documents that were found.
func (r *finder) load(reference, from string) cwl.Part {
	path := locate(reference, filepath.Dir(from))
	return cwl.Part{Value: r.documents[path], File: path}
}

// addData adds a File or a Directory, unless it is elsewhere.
func (r *finder) addData(path string) error {
	if path == "" {
		return nil
	}
	_, err := r.add(path)
	if err == nil {
		r.data = append(r.data, path)
	}
	return err
}

// locate is the file that a URI reference names from a directory; "": it is elsewhere. People
// also write names with % as they are.
func locate(reference, dir string) string {
	plain := here(reference, dir)
	if plain == "" || strings.HasPrefix(reference, "_:") {
		return ""
	}
	name, _, _ := strings.Cut(strings.TrimPrefix(reference, "file://"), "#")
	name, err := url.PathUnescape(name)
	if err != nil {
		return plain
	}
	if !filepath.IsAbs(name) {
		name = filepath.Join(dir, name)
	}
	if _, err := os.Stat(name); err != nil {
		return plain
	}
	return filepath.Clean(name)
}

// reference writes a relative path as a URI reference.
func reference(path string) string {
	var b strings.Builder
	for _, c := range []byte(path) {
		if strings.IndexByte("%#?:", c) >= 0 {
			fmt.Fprintf(&b, "%%%02X", c)
		} else {
			b.WriteByte(c)
		}
	}
	return b.String()
}
