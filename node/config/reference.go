package config

import (
	"embed"
	"fmt"
	"go/ast"
	"go/parser"
	"go/token"
	"reflect"
	"slices"
	"strings"
	"time"

	"go.yaml.in/yaml/v3"

	"starling/federation/text"
)

// The comments of the fields are the documentation of the keys: the program
// carries its own source.
//
//go:embed *keys.go
var source embed.FS

// Reference is a configuration file with every key at its default, each with
// its description, bounds and environment variable. Keys whose default depends
// on the host are commented out.
func Reference() string {
	all := []string{`# Starling's configuration. Every key is here with its default: a file needs
# only those that differ. An environment variable overrides its key, a flag of
# the command line overrides both (--set KEY=VALUE sets any key).
`}
	for _, text := range Sections {
		all = append(all, text)
	}
	return strings.Join(all, "\n")
}

// Sections yields each top-level key, and its part of the Reference.
func Sections(yield func(name, text string) bool) {
	described, defaults := comments(), reflect.ValueOf(Default(false))
	for _, k := range tree().Inside {
		w := &referenceWriter{comments: described}
		if w.key(k, defaults.FieldByName(fieldName(k)), 0); !yield(k.Name, w.text.String()) {
			return
		}
	}
}

type referenceWriter struct {
	text     strings.Builder
	comments map[string]string
}

func (w *referenceWriter) line(depth int, text string) {
	w.text.WriteString(strings.TrimRight(strings.Repeat("  ", depth)+text, " ") + "\n")
}

func (w *referenceWriter) key(k *Key, value reflect.Value, depth int) {
	for text := range strings.SplitSeq(strings.TrimSpace(w.comments[k.Field]), "\n") {
		w.line(depth, "# "+text)
	}
	w.entries(k.Kind, depth, "#   ")
	if k.IsBlock() {
		w.line(depth, k.Name+":")
		for _, inner := range k.Inside {
			w.key(inner, value.FieldByName(fieldName(inner)), depth+1)
		}
		return
	}
	if facts := facts(k); facts != "" {
		w.line(depth, "# ["+facts+"]")
	}
	if k.Example != "" {
		w.line(depth, "# "+k.Name+": "+k.Example)
		return
	}
	w.value(k.Name, value, depth)
}

// entries describes the keys of what a list or a table holds, and of the blocks
// in it.
func (w *referenceWriter) entries(t reflect.Type, depth int, indent string) {
	if t.Kind() != reflect.Slice && t.Kind() != reflect.Map || t.Elem().Kind() != reflect.Struct {
		return
	}
	w.members(schemaOf(t.Elem(), "").Inside, depth, indent)
}

func (w *referenceWriter) members(keys []*Key, depth int, indent string) {
	for _, k := range keys {
		text := strings.Join(strings.Fields(w.comments[k.Field]), " ")
		if k.Lax {
			text = "(optional) " + text
		}
		for i, line := range wrap(k.Name+": "+text, 72-len(indent)) {
			w.line(depth, indent+strings.Repeat("  ", min(i, 1))+line)
		}
		w.members(k.Inside, depth, indent+"  ")
		w.entries(k.Kind, depth, indent+"  ")
	}
}

// wrap breaks text into lines of at most so many bytes.
func wrap(text string, width int) (lines []string) {
	line := ""
	for word := range strings.FieldsSeq(text) {
		if line != "" && len(line)+1+len(word) > width {
			lines, line = append(lines, line), ""
		}
		if line != "" {
			line += " "
		}
		line += word
	}
	return append(lines, line)
}

// facts are a key's bounds and its variable, in one line.
func facts(k *Key) string {
	var facts []string
	if len(k.Bounds.OneOf) > 0 {
		facts = append(facts, Alternatives(k.Bounds.OneOf))
	}
	if k.Bounds.Min != "" {
		facts = append(facts, k.Bounds.Min+" to "+k.Bounds.Max)
	}
	if settable(k.Kind) {
		facts = append(facts, k.Variable())
	}
	return strings.Join(facts, "; ")
}

// settable reports whether environment and flags can set values of a type.
func settable(t reflect.Type) bool {
	return t.Kind() != reflect.Map && (t.Kind() != reflect.Slice || t.Elem().Kind() == reflect.String)
}

func (w *referenceWriter) value(name string, value reflect.Value, depth int) {
	switch value.Kind() {
	case reflect.Map:
		w.line(depth, name+":")
		names := value.MapKeys()
		slices.SortFunc(names, func(a, b reflect.Value) int { return strings.Compare(a.String(), b.String()) })
		for _, n := range names {
			w.line(depth+1, n.String()+": "+flow(value.MapIndex(n)))
		}
	case reflect.Slice:
		var items []string
		for i := range value.Len() {
			items = append(items, scalarText(value.Index(i)))
		}
		w.line(depth, name+": ["+strings.Join(items, ", ")+"]")
	default:
		w.line(depth, name+": "+scalarText(value))
	}
}

// flow writes a struct in one line, without what is empty.
func flow(v reflect.Value) string {
	var parts []string
	for _, k := range schemaOf(v.Type(), "").Inside {
		if f := v.FieldByName(fieldName(k)); !f.IsZero() {
			parts = append(parts, k.Name+": "+scalarText(f))
		}
	}
	return "{" + strings.Join(parts, ", ") + "}"
}

// scalarText writes a value as YAML.
func scalarText(v reflect.Value) string {
	switch x := v.Interface().(type) {
	case time.Duration:
		return text.Duration(x)
	case Size:
		return x.String()
	case Bandwidth:
		return x.String()
	case Decimal:
		return string(x)
	}
	text, err := yaml.Marshal(v.Interface())
	if err != nil {
		return fmt.Sprint(v.Interface())
	}
	return strings.TrimSpace(string(text))
}

func fieldName(k *Key) string { return k.Field[strings.LastIndexByte(k.Field, '.')+1:] }

// comments reads the comments of all struct fields, by "Type.Field".
func comments() map[string]string {
	found := map[string]string{}
	files, _ := source.ReadDir(".")
	for _, entry := range files {
		text, _ := source.ReadFile(entry.Name())
		file, err := parser.ParseFile(token.NewFileSet(), "", text, parser.ParseComments|parser.SkipObjectResolution)
		if err != nil {
			continue // it was compiled: this can't be
		}
		ast.Inspect(file, func(n ast.Node) bool {
			if spec, ok := n.(*ast.TypeSpec); ok {
				fieldComments(spec, found)
			}
			return true
		})
	}
	return found
}

func fieldComments(spec *ast.TypeSpec, into map[string]string) {
	body, ok := spec.Type.(*ast.StructType)
	if !ok {
		return
	}
	for _, f := range body.Fields.List {
		for _, name := range f.Names {
			into[spec.Name.Name+"."+name.Name] = f.Doc.Text()
		}
	}
}
