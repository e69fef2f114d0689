package config

import (
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"io"
	"os"
	"reflect"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"go.yaml.in/yaml/v3"

	"starling/federation/text"
)

// maxFile bounds the configuration file, in bytes. Ours has a hundred lines.
const maxFile = 1 << 20

// fileReader reads one configuration file.
type fileReader struct {
	name string // the file's, for messages
	root *Key
	bad  *Problems
	set  Layer
	// tabbed: some line begins with a tab, which YAML doesn't allow.
	tabbed bool
	// glued are words with a colon and no space behind it, by their lines: YAML takes them for text.
	glued map[int]string
	// where says on which line each value stands, those within lists included.
	where map[string]string
}

// ReadFile reads a file's settings, and where they stand; no name, no settings. The
// error is of a file that can't be read at all: what else is missing would be in it.
func ReadFile(root *Key, path string, bad *Problems) (Layer, map[string]string, error) {
	if path == "" {
		return Layer{}, nil, nil
	}
	body, err := readBounded(path)
	if err != nil {
		return nil, nil, &Error{Problem: err.Error()}
	}
	r := &fileReader{name: path, root: root, bad: bad, set: Layer{}, where: map[string]string{}, glued: map[int]string{}}
	if err := r.document(body); err != nil {
		return nil, nil, err
	}
	return r.set, r.where, nil
}

func readBounded(path string) ([]byte, error) {
	f, err := os.Open(path)
	if err != nil {
		return nil, fmt.Errorf("read the configuration: %w", err)
	}
	defer f.Close()
	body, err := io.ReadAll(io.LimitReader(f, maxFile+1))
	if err != nil {
		return nil, fmt.Errorf("read the configuration: %w", err)
	}
	if len(body) > maxFile {
		return nil, fmt.Errorf("%s: a configuration has at most 1 MiB", path)
	}
	return body, nil
}

func (r *fileReader) document(body []byte) error {
	body = blank.ReplaceAll(body, nil)
	r.tabbed = tabbed.Match(body)
	for _, at := range glued.FindAllSubmatchIndex(body, -1) {
		r.glued[1+bytes.Count(body[:at[2]], []byte("\n"))] = string(body[at[2]:at[3]])
	}
	var doc yaml.Node
	decoder := yaml.NewDecoder(strings.NewReader(string(body)))
	if err := decoder.Decode(&doc); err != nil {
		if errors.Is(err, io.EOF) {
			return nil
		}
		return r.syntax(err)
	}
	switch err := decoder.Decode(&yaml.Node{}); {
	case err == nil:
		return &Error{Source: r.name, Problem: "more than one YAML document; there must be one"}
	case !errors.Is(err, io.EOF):
		return r.syntax(err)
	}
	top := doc.Content[0]
	if top.Kind != yaml.MappingNode && !isNull(top) {
		if err := r.unspaced(top.Line); err != nil {
			return err
		}
		return &Error{Source: r.at(top), Problem: "want keys and values, found " + describe(top)}
	}
	r.block(top, r.root)
	return nil
}

var (
	blank  = regexp.MustCompile(`(?m)^[ \t\r]+$`) // a line of which nothing can be seen
	tabbed = regexp.MustCompile(`(?m)^ *\t`)
	glued  = regexp.MustCompile(`(?m)^ *([a-zA-Z]+):[^ \t\r\n/]`) // name:uksrc, which is no key
)

var yamlLine = regexp.MustCompile(`^yaml: (?:line (\d+): )?(.*)$`)

// syntax is what the YAML parser has to say, with the line where ours goes.
func (r *fileReader) syntax(err error) error {
	m := yamlLine.FindStringSubmatch(strings.SplitN(err.Error(), "\n", 2)[0])
	if m == nil {
		return &Error{Source: r.name, Problem: fmt.Sprintf("not YAML: %s", err)}
	}
	if line, err := strconv.Atoi(m[1]); err == nil {
		if err := cmp.Or(r.unspaced(line), r.unspaced(line-1)); err != nil {
			return err
		}
	}
	source := r.name
	if m[1] != "" {
		source += ":" + m[1]
	}
	if strings.Contains(m[2], "tab character") || strings.Contains(m[2], "cannot start any token") && r.tabbed {
		return &Error{Source: source, Problem: "a line is indented with a tab; write spaces in its place"}
	}
	if strings.Contains(m[2], "did not find expected key") { // where the block begins, not where it breaks
		return &Error{Source: source, Problem: "not YAML: in the block that begins here, a line is indented otherwise than those beside it, or has text behind a closing quotation mark"}
	}
	return &Error{Source: source, Problem: "not YAML: " + m[2]}
}

// unspaced says that a line lacks the space behind its colon; nil: it doesn't.
func (r *fileReader) unspaced(line int) error {
	if word := r.glued[line]; word != "" {
		return &Error{Source: fmt.Sprintf("%s:%d", r.name, line), Problem: fmt.Sprintf("write a space after %s:", word)}
	}
	return nil
}

func (r *fileReader) at(n *yaml.Node) string { return fmt.Sprintf("%s:%d", r.name, n.Line) }

// block reads a mapping of keys.
func (r *fileReader) block(n *yaml.Node, k *Key) {
	if isNull(n) {
		return
	}
	if n.Kind != yaml.MappingNode {
		r.bad.Add(r.at(n), k.Path, "want keys and values, found %s", describe(n))
		return
	}
	seen := map[string]int{}
	for i := 0; i < len(n.Content); i += 2 {
		name, value := n.Content[i], n.Content[i+1]
		child := k.child(name.Value)
		switch line, twice := seen[name.Value]; {
		case twice:
			r.bad.Add(r.at(name), join(k.Path, name.Value), "already set in line %d", line)
		case child == nil:
			r.bad.Add(r.at(name), join(k.Path, name.Value), "unknown key%s", r.suggestion(k, name.Value))
		case child.IsBlock():
			r.block(value, child)
		case isNull(value): // "key:" alone leaves the default
		default:
			r.leaf(value, child)
		}
		seen[name.Value] = name.Line
	}
}

// suggestion looks for a name beside it first, then for the same name elsewhere.
func (r *fileReader) suggestion(k *Key, name string) string {
	var names []string
	for _, c := range k.Inside {
		names = append(names, c.Name)
	}
	if near := text.DidYouMean(name, names); near != "" {
		return near
	}
	for _, beside := range names { // directory, for dir
		if len(beside) > 2 && strings.HasPrefix(text.FoldName(name), text.FoldName(beside)) {
			return "; did you mean " + beside + "?"
		}
	}
	for _, leaf := range r.root.Leaves() {
		if text.FoldName(leaf.Name) == text.FoldName(name) {
			return "; did you mean " + leaf.Path + "?"
		}
	}
	slices.Sort(names)
	return "; there are " + strings.Join(names, ", ")
}

func (r *fileReader) leaf(n *yaml.Node, k *Key) {
	value, ok := r.value(n, k.Path, k.Kind, k.Bounds)
	if ok {
		r.set[k.Path] = Setting{value.Interface(), r.at(n)}
	}
}

// value reads a scalar, a list, or a mapping with free or fixed names.
func (r *fileReader) value(n *yaml.Node, path string, t reflect.Type, b Bounds) (reflect.Value, bool) {
	r.where[path] = r.at(n)
	switch {
	case t.Kind() == reflect.Slice:
		return r.list(n, path, t, b)
	case t.Kind() == reflect.Map:
		return r.mapping(n, path, t, b)
	case t.Kind() == reflect.Struct:
		return r.entry(n, path, t)
	case t.Kind() == reflect.Pointer: // to a value that may be absent, and zero
		value, ok := r.value(n, path, t.Elem(), b)
		if !ok {
			return value, false
		}
		pointer := reflect.New(t.Elem())
		pointer.Elem().Set(value)
		return pointer, true
	}
	if n.Kind != yaml.ScalarNode || isNull(n) {
		r.bad.Add(r.at(n), path, "want one value, found %s", describe(n))
		return reflect.Value{}, false
	}
	value, err := ParseScalar(n.Value, t, b)
	if err != nil {
		r.bad.Add(r.at(n), path, "%s", err)
	}
	return value, err == nil
}

func (r *fileReader) list(n *yaml.Node, path string, t reflect.Type, b Bounds) (reflect.Value, bool) {
	if n.Kind != yaml.SequenceNode {
		r.bad.Add(r.at(n), path, "want a list, as [a, b] is, found %s", describe(n))
		return reflect.Value{}, false
	}
	list, ok := reflect.MakeSlice(t, 0, len(n.Content)), true
	for i, item := range n.Content {
		value, good := r.value(item, fmt.Sprintf("%s[%d]", path, i), t.Elem(), b)
		if ok = ok && good; ok {
			list = reflect.Append(list, value)
		}
	}
	return list, ok
}

func (r *fileReader) mapping(n *yaml.Node, path string, t reflect.Type, b Bounds) (reflect.Value, bool) {
	if n.Kind != yaml.MappingNode {
		r.bad.Add(r.at(n), path, "want names and values, found %s", describe(n))
		return reflect.Value{}, false
	}
	m, ok := reflect.MakeMap(t), true
	for i := 0; i < len(n.Content); i += 2 {
		name := n.Content[i]
		value, good := r.value(n.Content[i+1], path+"."+name.Value, t.Elem(), b)
		if m.MapIndex(reflect.ValueOf(name.Value)).IsValid() {
			r.bad.Add(r.at(name), path+"."+name.Value, "set twice")
			good = false
		}
		if ok = ok && good; ok {
			m.SetMapIndex(reflect.ValueOf(name.Value), value)
		}
	}
	return m, ok
}

// entry reads a struct that stands in a list or under a free name.
func (r *fileReader) entry(n *yaml.Node, path string, t reflect.Type) (reflect.Value, bool) {
	before := len(*r.bad)
	inner := &fileReader{name: r.name, root: schemaOf(t, path), bad: r.bad, set: Layer{}, where: r.where}
	inner.block(n, inner.root)
	value := reflect.New(t).Elem()
	missing := inner.fill(value, inner.root)
	if len(*r.bad) == before {
		for _, k := range missing {
			r.bad.Add(r.at(n), k.Path, "is missing")
		}
	}
	return value, len(*r.bad) == before
}

// fill sets a struct's fields to what was read, and returns the keys that should
// have been. A block that may be absent wants its keys if any of them is there.
func (r *fileReader) fill(value reflect.Value, block *Key) (missing []*Key) {
	for i, k := range block.Inside {
		if k.IsBlock() {
			within := r.fill(value.Field(i), k)
			if !k.Lax || !value.Field(i).IsZero() {
				missing = append(missing, within...)
			}
			continue
		}
		s, ok := r.set[k.Path]
		switch {
		case ok:
			value.Field(i).Set(reflect.ValueOf(s.Value))
		case !k.Lax:
			missing = append(missing, k)
		}
	}
	return missing
}

func isNull(n *yaml.Node) bool { return n.Kind == yaml.ScalarNode && n.ShortTag() == "!!null" }

// describe names what a node is, for messages.
func describe(n *yaml.Node) string {
	switch n.Kind {
	case yaml.MappingNode:
		return "keys and values"
	case yaml.SequenceNode:
		return "a list"
	case yaml.AliasNode:
		return "an alias (*" + n.Value + "), which is not read here"
	}
	if isNull(n) {
		return "nothing"
	}
	return fmt.Sprintf("%q", n.Value)
}
