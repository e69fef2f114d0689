package config

import (
	"reflect"
	"strings"
)

// Key is one thing that can be set, or a block of them.
type Key struct {
	Path    string // "offers.holdTime"
	Name    string // "holdTime"
	Kind    reflect.Type
	Field   string // "Offers.HoldTime", where its comment stands
	Bounds  Bounds
	Example string
	Lax     bool   // may be absent where its siblings are there: in entries of lists and maps
	Inside  []*Key // of a block
}

// Bounds are what a field's tags allow.
type Bounds struct {
	Min, Max string
	OneOf    []string
	unit     string // GiB: numbers may have it
}

// schemaOf is the tree of all keys, read from the fields of a struct. The paths begin with
// that of the block above, if there is one.
func schemaOf(t reflect.Type, above string) *Key {
	root := &Key{Path: above}
	for f := range t.Fields() {
		if !f.IsExported() { // such fields come last, since keys are found by their index
			continue
		}
		k := &Key{
			Name:    f.Tag.Get("key"),
			Kind:    f.Type,
			Field:   t.Name() + "." + f.Name,
			Example: f.Tag.Get("example"),
			Lax:     f.Tag.Get("optional") != "",
			Bounds: Bounds{
				Min: f.Tag.Get("min"), Max: f.Tag.Get("max"),
				OneOf: strings.Fields(f.Tag.Get("oneof")), unit: f.Tag.Get("unit"),
			},
		}
		k.Path = join(above, k.Name)
		if f.Type.Kind() == reflect.Struct {
			k.Inside = schemaOf(f.Type, k.Path).Inside
		}
		root.Inside = append(root.Inside, k)
	}
	return root
}

func join(above, name string) string {
	if above == "" {
		return name
	}
	return above + "." + name
}

// IsBlock reports whether the key only holds others.
func (k *Key) IsBlock() bool { return k.Inside != nil }

// child returns the key of that name within a block, or nil.
func (k *Key) child(name string) *Key {
	for _, c := range k.Inside {
		if c.Name == name {
			return c
		}
	}
	return nil
}

// Leaves returns all that can be set within a block, in the order of the fields.
func (k *Key) Leaves() []*Key {
	if !k.IsBlock() {
		return []*Key{k}
	}
	var all []*Key
	for _, c := range k.Inside {
		all = append(all, c.Leaves()...)
	}
	return all
}

// Variable is the environment variable that sets a leaf.
func (k *Key) Variable() string {
	return envPrefix + strings.ToUpper(strings.ReplaceAll(k.Path, ".", "_"))
}

// envPrefix begins the environment variables that are meant for Starling.
const envPrefix = "STARLING_"

// Differences are the keys within a block at which two values of its struct differ, in
// the order of the fields.
func (k *Key) Differences(a, b reflect.Value) (paths []string) {
	for i, c := range k.Inside {
		switch {
		case c.IsBlock():
			paths = append(paths, c.Differences(a.Field(i), b.Field(i))...)
		case !reflect.DeepEqual(a.Field(i).Interface(), b.Field(i).Interface()):
			paths = append(paths, c.Path)
		}
	}
	return paths
}
