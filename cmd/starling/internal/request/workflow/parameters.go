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

	"starling/api/cwl"
	"starling/api/ivoa"
	"starling/federation/text"
)

// parameters are a file of a workflow's parameters. The engine gets its text, because YAML
// readers disagree on values such as 0123. Only the paths of files that move are rewritten.
type parameters struct {
	text   string
	paths  []mention
	values cwl.Part
}

// mention is a file that parameters name.
type mention struct {
	at   *yaml.Node // the value in the text; may be an alias
	path string     // on this machine
}

// parameters reads a workflow's parameters, and adds the files among them.
func (r *finder) parameters(file, language, workdir string) (*parameters, error) {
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
		return nil, fmt.Errorf("%s has no parameters; write one parameter per line, as `name: value`", file)
	}
	p.values = cwl.Part{Value: values, File: file}
	if language == SMK {
		return p, r.configured(values, workdir)
	}
	if language == CWL { // for imports, and requirements among the parameters
		if err := r.value(values, file, nil); err != nil {
			return nil, err
		}
	}
	seen := map[*yaml.Node]bool{}
	for _, node := range fileNames(root, nil) {
		name := resolve(node).Value
		at := locate(name, filepath.Dir(file))
		if at == "" || seen[node] {
			continue
		}
		seen[node] = true
		p.paths = append(p.paths, mention{node, at})
		err = r.addData(at)
		if absent(err) {
			return nil, fmt.Errorf("%s refers to %s, which doesn't exist", file, name)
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
		return nil, nil, cmp.Or(err, fmt.Errorf("line %d: a second document begins; parameters must be in one document", next.Line))
	}
	root = document.Content[0]
	values, err = new(converter).value(root)
	return root, values, err
}

// fileNames appends the paths and locations of CWL's File and Directory objects, and its imports.
func fileNames(node *yaml.Node, found []*yaml.Node) []*yaml.Node {
	for _, child := range node.Content {
		found = fileNames(child, found)
	}
	if node.Kind != yaml.MappingNode {
		return found
	}
	all, _ := members(node) // parse has reported any error
	for _, name := range []string{"$import", "$include"} {
		if value := all[name]; value != nil && resolve(value).Kind == yaml.ScalarNode {
			found = append(found, value)
		}
	}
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
	slices.SortFunc(p.paths, func(a, b mention) int { return cmp.Or(a.at.Line-b.at.Line, a.at.Column-b.at.Column) })
	e := editor{source: p.text, line: 1, column: 1}
	for _, m := range p.paths {
		written := resolve(m.at).Value
		if name := inRun(m.path); name != path.Clean(written) {
			if _, part, found := strings.Cut(written, "#"); found {
				err = e.replace(m.at, reference(name)+"#"+part)
			} else {
				err = e.replace(m.at, reference(name))
			}
			if err != nil {
				return "", nil, err
			}
		}
	}
	source = e.edited.String() + p.text[e.copied:]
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

// editor replaces values of a text, from its beginning to its end, and leaves all else as it is.
type editor struct {
	source               string
	offset, line, column int // of the last value; columns count characters
	edited               strings.Builder
	copied               int // how many bytes of source it stands for
}

// replace puts a string in the place of a scalar or an alias.
func (e *editor) replace(node *yaml.Node, value string) error {
	for ; e.line < node.Line; e.line++ {
		if end := lineBreak().FindStringIndex(e.source[e.offset:]); end != nil {
			e.offset, e.column = e.offset+end[1], 1
		}
	}
	for ; e.column < node.Column; e.column++ {
		_, size := utf8.DecodeRuneInString(e.source[e.offset:])
		e.offset += size
	}
	start := e.offset + len(properties().FindString(e.source[e.offset:]))
	old := cmp.Or(inQuotes().FindString(e.source[start:]), node.Value)
	if node.Kind == yaml.AliasNode {
		old = "*" + node.Value
	}
	if start < e.copied || !strings.HasPrefix(e.source[start:], old) {
		return fmt.Errorf("line %d: write this path on one line", node.Line)
	}
	quoted, err := json.Marshal(value)
	e.edited.WriteString(e.source[e.copied:start])
	e.edited.Write(quoted)
	e.copied = start + len(old)
	return err
}
