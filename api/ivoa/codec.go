package ivoa

import (
	"bytes"
	"fmt"
	"reflect"
	"strings"
)

// Codec reads and writes values of a closed set of Go types. It is built once, and only
// read afterwards.
type Codec struct {
	families  []Family
	documents []Document
	shapes    map[reflect.Type]*Shape
	words     map[string]string // the names of all properties, and all kinds
}

// Family is a set of types that stand in the same place and are told apart by
// their kind.
type Family struct {
	Iface   reflect.Type
	Kinds   map[string]reflect.Type
	Unknown reflect.Type // for any other kind
	// Short are the names by which people call kinds, in lower case.
	Short map[string]string
}

// Document is a type that stands alone, whose kind doesn't select a type.
type Document struct {
	Typ  reflect.Type
	Root string // its element in XML
	Kind string // written where the value has none
	Must bool   // the schema requires a kind
}

// New returns the codec of documents, and of all types that they are made of.
func New(families []Family, documents []Document) *Codec {
	c := &Codec{families: families, documents: documents, shapes: map[reflect.Type]*Shape{}, words: map[string]string{}}
	for _, f := range families {
		c.shapes[f.Iface] = &Shape{Form: FamilyForm, Typ: f.Iface, Kinds: map[string]*Shape{}, short: f.Short, Root: strings.ToLower(f.Iface.Name())}
	}
	for _, f := range families {
		s := c.shapes[f.Iface]
		for kind, typ := range f.Kinds {
			s.Kinds[kind] = c.add(typ)
			c.words[kind] = kind
		}
		s.unknown = c.add(f.Unknown)
	}
	for _, d := range documents {
		c.add(d.Typ)
	}
	for _, s := range c.shapes {
		for _, f := range s.Fields {
			c.words[f.Name] = f.Name
		}
	}
	return c
}

// Shape says how values of a type are written; nil where they are not on the wire.
func (c *Codec) Shape(typ reflect.Type) *Shape { return c.shapes[typ] }

// Decode reads a body into a value: a pointer to a document, to one of the families'
// interfaces, or to one of the types that they are made of. Unknown properties of known
// kinds are accepted and named in the notices, up to a few dozen. The error is a
// *SyntaxError, or wraps ErrTooLarge, and leaves the value as it was. Limits that are zero
// are the default ones.
func (c *Codec) Decode(media Media, body []byte, limits Limits, into any) ([]Notice, error) {
	target := reflect.ValueOf(into)
	if target.Kind() != reflect.Pointer || target.IsNil() {
		return nil, fmt.Errorf("decode into %T: not a pointer", into)
	}
	s, ok := c.shapes[target.Type().Elem()]
	if !ok {
		return nil, fmt.Errorf("decode into %T: not on the wire", into)
	}
	limits = limits.orDefault()
	if len(body) > limits.Bytes {
		return nil, fmt.Errorf("%w: %d bytes, where %d are allowed", ErrTooLarge, len(body), limits.Bytes)
	}
	body, err := UTF8(body)
	if err != nil {
		return nil, err
	}
	if media == YAML && bytes.HasPrefix(bytes.TrimSpace(body), []byte("<")) {
		media = XML // no YAML of ours begins so, and many clients can't tell what a file is
	}
	root, err := c.read(media, body, s, &budget{limits: limits})
	if err != nil {
		return nil, err
	}
	b := binder{limits: limits, line: liner(media, body)}
	value := reflect.New(target.Type().Elem()).Elem()
	if err := b.bind(s, &root, value); err != nil {
		return nil, err
	}
	target.Elem().Set(value)
	return b.notices, nil
}

func (c *Codec) read(media Media, body []byte, s *Shape, b *budget) (Node, error) {
	switch media {
	case YAML:
		return readYAML(body, b)
	case XML:
		return readXML(body, s, b)
	default:
		return readJSON(body, b, c.words)
	}
}

// liner tells the line of a node: YAML's nodes know it, the others know their offset.
func liner(media Media, body []byte) func(pos int) int {
	if media == YAML {
		return func(pos int) int { return pos }
	}
	return func(pos int) int { return lineOf(body, pos) }
}

// Encode writes a value that Decode can read, or a pointer to one. Empty lists,
// nulls and zero values are left out. Text that isn't UTF-8, or in XML has
// characters that XML has none for, is mended with U+FFFD. An error means that
// the value can't be written at all: NaN, say, or a nil entry of a list.
func (c *Codec) Encode(media Media, value any) ([]byte, error) {
	s, v, err := c.shapeOf(value)
	if err != nil {
		return nil, err
	}
	w := jsonWriter{codec: c, out: make([]byte, 0, sizeHint)}
	w.value(s, v)
	if w.err != nil {
		return nil, fmt.Errorf("encode %T: %w", value, w.err)
	}
	if media == JSON {
		return w.out, nil
	}
	root, err := readJSON(w.out, &budget{limits: Unlimited}, c.words)
	if err != nil {
		return nil, fmt.Errorf("encode %T: %w", value, err)
	}
	if media == YAML {
		return appendYAML(nil, &root), nil
	}
	return appendXML(nil, &root, s), nil
}

// sizeHint is the size in bytes of an answer of two offers.
const sizeHint = 6 << 10

// shapeOf finds the shape of a value behind any pointers.
func (c *Codec) shapeOf(value any) (*Shape, reflect.Value, error) {
	v := reflect.ValueOf(value)
	for v.Kind() == reflect.Pointer || v.Kind() == reflect.Interface {
		v = v.Elem()
	}
	if !v.IsValid() {
		return nil, v, fmt.Errorf("encode %T: nothing to write", value)
	}
	s, ok := c.shapes[v.Type()]
	if !ok {
		return nil, v, fmt.Errorf("encode %T: not on the wire", value)
	}
	return s, v, nil
}
