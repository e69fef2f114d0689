package config

import (
	"cmp"
	"maps"
	"reflect"
	"slices"
	"strings"

	"starling/federation/text"
)

// Layer is what one source sets: typed values by the paths of their keys, and
// where each stands.
type Layer map[string]Setting

// Setting is a value, and where it stands.
type Setting struct {
	Value  any
	Source string
}

// Values are the layer's values alone, as koanf wants them.
func (l Layer) Values() map[string]any {
	all := make(map[string]any, len(l))
	for path, s := range l {
		all[path] = s.Value
	}
	return all
}

// setText sets a key from text, as environment and flags have it: lists are
// separated by commas.
func (l Layer) setText(k *Key, text, source string, bad *Problems) {
	if k.Kind == reflect.TypeFor[[]string]() {
		list := []string{}
		for part := range strings.SplitSeq(text, ",") {
			if part = strings.TrimSpace(part); part == "" {
				continue
			}
			value, err := ParseScalar(part, k.Kind.Elem(), k.Bounds)
			if err != nil {
				bad.Add(source, k.Path, "%s", err)
				return
			}
			list = append(list, value.String())
		}
		l[k.Path] = Setting{list, source}
		return
	}
	value, err := ParseScalar(text, k.Kind, k.Bounds)
	if err != nil {
		bad.Add(source, k.Path, "%s", err)
		return
	}
	l[k.Path] = Setting{value.Interface(), source}
}

// foreignVariables are the variables that set nothing of a node's: those of the commands
// that talk to one, that which says where the file is, and those that a session
// is given, in which somebody may start a node.
var foreignVariables = map[string]bool{
	"NODE": true, "TOKEN": true, "PROPOSAL": true, "CA": true, "FAILOVER": true, "CONFIG": true, "WORKDIR": true,
	"SESSION": true, "ATTEMPT": true, "CORES": true, "MEMORY_GIB": true, "STORAGE_GIB": true, "GPUS": true, "JOB": true,
}

// Environment reads the STARLING_ variables of an environment in the form of
// os.Environ.
func Environment(root *Key, environ []string, bad *Problems) Layer {
	known := map[string]*Key{}
	for _, k := range root.Leaves() {
		known[strings.TrimPrefix(k.Variable(), envPrefix)] = k
	}
	l := Layer{}
	for _, entry := range slices.Sorted(slices.Values(environ)) {
		name, text, _ := strings.Cut(entry, "=")
		short, ours := strings.CutPrefix(name, envPrefix)
		if !ours || foreignVariables[short] {
			continue
		}
		k, ok := known[short]
		if !ok {
			bad.Add(name, "", "unknown variable%s", guessVariable(short, known))
			continue
		}
		if strings.TrimSpace(text) == "" && k.Kind.Kind() != reflect.Slice && k.Kind != reflect.TypeFor[string]() {
			continue // nothing was filled in
		}
		l.setText(k, text, name, bad)
	}
	return l
}

func guessVariable(short string, known map[string]*Key) string {
	near := text.Nearest(short, slices.Sorted(maps.Keys(known)))
	if near == "" {
		return "; `starling config` lists those that there are"
	}
	return "; did you mean " + envPrefix + near + "?"
}

// Flag is one setting of the command line.
type Flag struct {
	// Name is what the user typed, for messages: "--http".
	Name string
	// Key is the path of the key that it sets.
	Key string
	// Value is its value as text; lists are separated by commas.
	Value string
}

// Flagged reads the settings of the command line.
func Flagged(root *Key, flags []Flag, bad *Problems) Layer {
	l := Layer{}
	for _, f := range flags {
		k := find(root, f.Key)
		if k == nil || k.IsBlock() {
			bad.Add(f.Name, f.Key, "unknown key%s", text.DidYouMean(f.Key, paths(root)))
			continue
		}
		l.setText(k, f.Value, f.Name, bad)
	}
	return l
}

// find returns the key of a path, or nil.
func find(root *Key, path string) *Key {
	k := root
	for name := range strings.SplitSeq(path, ".") {
		if k = k.child(name); k == nil {
			return nil
		}
	}
	return k
}

// paths lists the paths of all leaves.
func paths(root *Key) []string {
	var all []string
	for _, k := range root.Leaves() {
		all = append(all, k.Path)
	}
	return slices.SortedFunc(slices.Values(all), cmp.Compare)
}
