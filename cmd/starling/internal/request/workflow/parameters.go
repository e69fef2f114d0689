package workflow

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"path"
	"path/filepath"
	"slices"
	"strings"
	"unicode/utf8"

	"go.yaml.in/yaml/v3"

	"starling/api/ivoa"
	"starling/federation/text"
)

// parameters are a file of a workflow's parameters. The engine gets its text, because YAML
// readers disagree on values such as 0123. Only the paths of files that move are rewritten.
type parameters struct {
	text  string
	paths []mention
}

// mention is a file that parameters name.
type mention struct {
	at   *yaml.Node // the value in the text; may be an alias
	path string     // on this machine
}

// parameters reads a workflow's parameters, and adds the files among them.
func (f files) parameters(file, language, workdir string, patterns map[string]bool) (*parameters, error) {
	body, err := readFile(file)
	if err != nil {
		return nil, err
	}
	if body, err = ivoa.UTF8(body); err != nil {
		return nil, fmt.Errorf("%s: %w", file, err)
	}
	p := &parameters{text: string(body)}
	root, values, err := parse(p.text)
	if err != nil {
		return nil, fmt.Errorf("%s: %w", file, err)
	}
	if root.Kind != yaml.MappingNode {
		return nil, fmt.Errorf("%s has no parameters; write one a line, as `name: value`", file)
	}
	if language == SMK {
		return p, f.configured(values, workdir)
	}
	for _, node := range fileNames(root, nil) {
		name := resolve(node).Value
		at := here(name, filepath.Dir(file))
		if at == "" || slices.ContainsFunc(p.paths, func(m mention) bool { return m.at == node }) {
			continue
		}
		p.paths = append(p.paths, mention{node, at})
		if _, err = f.add(at); err == nil {
			err = f.secondary(at, patterns)
		}
		if absent(err) {
			return nil, fmt.Errorf("%s names %s, which isn't there", file, name)
		}
		if err != nil {
			return nil, err
		}
	}
	return p, nil
}

// parse reads the only document of a text, and its values as JSON can hold them.
func parse(source string) (root *yaml.Node, values any, err error) {
	decoder := yaml.NewDecoder(strings.NewReader(source))
	var document, next yaml.Node
	if err := decoder.Decode(&document); errors.Is(err, io.EOF) {
		return &document, nil, nil
	} else if err != nil {
		return nil, nil, err
	}
	if err := decoder.Decode(&next); !errors.Is(err, io.EOF) && (err != nil || resolve(next.Content[0]).ShortTag() != "!!null") {
		return nil, nil, cmp.Or(err, fmt.Errorf("line %d: a second document begins; parameters must be in one", next.Line))
	}
	root = document.Content[0]
	values, err = new(converter).value(root)
	return root, values, err
}

// fileNames appends the paths and locations of CWL's File and Directory objects.
func fileNames(node *yaml.Node, found []*yaml.Node) []*yaml.Node {
	for _, child := range node.Content {
		found = fileNames(child, found)
	}
	if node.Kind != yaml.MappingNode {
		return found
	}
	all, _ := members(node) // parse has reported any error
	if class := all["class"]; class == nil || resolve(class).Value != "File" && resolve(class).Value != "Directory" {
		return found
	}
	for _, name := range []string{"location", "path"} {
		if value := all[name]; value != nil && resolve(value).Kind == yaml.ScalarNode && resolve(value).ShortTag() != "!!null" {
			found = append(found, value)
		}
	}
	return found
}

// relocate returns the text with the paths that files have in the run, and the same as JSON.
func (p *parameters) relocate(inRun func(path string) string) (source string, values []byte, err error) {
	source = p.text
	// From the end, so that the positions of the others stay right.
	slices.SortFunc(p.paths, func(a, b mention) int { return cmp.Or(b.at.Line-a.at.Line, b.at.Column-a.at.Column) })
	for _, m := range p.paths {
		if name := inRun(m.path); name != path.Clean(resolve(m.at).Value) {
			if source, err = replace(source, m.at, name); err != nil {
				return "", nil, err
			}
		}
	}
	_, converted, err := parse(source)
	if err != nil {
		return "", nil, err
	}
	values, err = json.Marshal(converted)
	return source, values, err
}

var (
	lineBreak  = text.Pattern(`\r\n|[\r\n\x{85}\x{2028}\x{2029}]`)
	properties = text.Pattern(`^(?:[&!]\S*\s+)*`) // an anchor, a tag
	inQuotes   = text.Pattern(`^(?s:"(?:[^"\\]|\\.)*"|'(?:[^']|'')*')`)
)

// replace puts a string in the place of a scalar or an alias, and leaves all else as it is.
func replace(source string, node *yaml.Node, value string) (string, error) {
	start := 0
	for _, end := range lineBreak().FindAllStringIndex(source, node.Line-1) {
		start = end[1]
	}
	for range node.Column - 1 { // which counts characters
		_, size := utf8.DecodeRuneInString(source[start:])
		start += size
	}
	start += len(properties().FindString(source[start:]))
	old := cmp.Or(inQuotes().FindString(source[start:]), node.Value)
	if node.Kind == yaml.AliasNode {
		old = "*" + node.Value
	}
	if !strings.HasPrefix(source[start:], old) {
		return "", fmt.Errorf("line %d: write this path on one line", node.Line)
	}
	quoted, err := json.Marshal(value)
	return source[:start] + string(quoted) + source[start+len(old):], err
}
