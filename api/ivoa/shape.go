package ivoa

import (
	"fmt"
	"reflect"
	"strings"
)

// Form is what a value is, in Go and on the wire.
type Form uint8

const (
	nullForm Form = iota
	BoolForm
	NumberForm
	TextForm
	ListForm
	ObjectForm
	// The following occur in shapes alone.
	IntForm
	FloatForm
	TimeForm
	RawForm
	MapForm
	FamilyForm
)

// Shape says how values of one Go type are written. Shapes are the one source
// of the wire format's truth: every codec is guided by them.
type Shape struct {
	Form    Form
	Typ     reflect.Type
	Pointer bool // the Go value is a pointer to typ
	Bits    int  // of an integer

	Elem *Shape // of a list

	Fields   []Field        // of an object
	ByName   map[string]int // property name to field
	byItem   map[string]int // XML item name to list field
	Rest     []int          // index of the field that keeps unknown members, or nil
	Kind     string         // written where the value has none
	needKind bool
	Root     string // element in XML, where the document is of this shape

	Kinds   map[string]*Shape // of a family
	short   map[string]string // names for them, to kinds
	unknown *Shape
}

// Field is one property of an object.
type Field struct {
	Name     string
	label    string // `"name":`
	Index    []int
	Shape    *Shape
	Required bool   // absent is an error
	Always   bool   // written even when empty
	Attr     bool   // an attribute in XML
	Item     string // the element of each entry of a list
	Wrapped  bool   // the entries are inside an element of the property's name
}

// in returns the field of an object.
func (f *Field) in(v reflect.Value) reflect.Value {
	for _, i := range f.Index {
		v = v.Field(i)
	}
	return v
}

// textIn returns a value of TextForm, which is a string or a Location.
func textIn(v reflect.Value) string {
	if v.Kind() == reflect.String {
		return v.String()
	}
	location, _ := reflect.TypeAssert[Location](v)
	return location.text
}

func setText(v reflect.Value, text string) {
	if v.Kind() == reflect.String {
		v.SetString(text)
		return
	}
	*v.Addr().Interface().(*Location) = ParseLocation(text)
}

// add returns the shape of a type, building it where it is new.
func (c *Codec) add(typ reflect.Type) *Shape {
	if s, ok := c.shapes[typ]; ok {
		return s
	}
	s := c.build(typ)
	c.shapes[typ] = s
	return s
}

func (c *Codec) build(typ reflect.Type) *Shape {
	switch {
	case typ == reflect.TypeFor[Raw]():
		return &Shape{Form: RawForm, Typ: typ}
	case typ == reflect.TypeFor[Location]():
		return &Shape{Form: TextForm, Typ: typ}
	case typ == reflect.TypeFor[Time]():
		return &Shape{Form: TimeForm, Typ: typ}
	}
	switch typ.Kind() {
	case reflect.String:
		return &Shape{Form: TextForm, Typ: typ}
	case reflect.Bool:
		return &Shape{Form: BoolForm, Typ: typ}
	case reflect.Int32, reflect.Int64:
		return &Shape{Form: IntForm, Typ: typ, Bits: typ.Bits()}
	case reflect.Float64:
		return &Shape{Form: FloatForm, Typ: typ}
	case reflect.Map:
		return &Shape{Form: MapForm, Typ: typ}
	case reflect.Slice:
		return &Shape{Form: ListForm, Typ: typ, Elem: c.add(typ.Elem())}
	case reflect.Pointer:
		s := *c.add(typ.Elem())
		s.Pointer = true
		return &s
	case reflect.Struct:
		n := properties(typ)
		s := &Shape{Form: ObjectForm, Typ: typ, Fields: make([]Field, 0, n), ByName: make(map[string]int, n)}
		c.register(s)
		c.addFields(s, typ, nil)
		return s
	}
	panic(fmt.Sprintf("wire: %v has no form on the wire", typ)) // a mistake in the types
}

// properties counts those of a struct, with those of embedded ones.
func properties(typ reflect.Type) (n int) {
	for i := range typ.NumField() {
		if f := typ.Field(i); f.Anonymous {
			n += properties(f.Type)
		} else {
			n++
		}
	}
	return n
}

// register notes what the registry says of a type.
func (c *Codec) register(s *Shape) {
	for _, d := range c.documents {
		if d.Typ == s.Typ {
			s.Root, s.Kind, s.needKind = d.Root, d.Kind, d.Must
		}
	}
	for _, f := range c.families {
		for kind, typ := range f.Kinds {
			if typ == s.Typ && kind != KindMachinesCompute { // which shares its type with the standard's kind
				s.Kind = kind
			}
		}
	}
}

// addFields appends the properties of a struct, those of embedded structs in
// their place.
func (c *Codec) addFields(s *Shape, typ reflect.Type, at []int) {
	for i := range typ.NumField() {
		f := typ.Field(i)
		index := append(at[:len(at):len(at)], i)
		if f.Anonymous {
			c.addFields(s, f.Type, index)
			continue
		}
		rule := f.Tag.Get("wire")
		switch rule {
		case "rest":
			s.Rest = index
			continue
		case "hidden":
			continue
		}
		name, _, _ := strings.Cut(f.Tag.Get("json"), ",")
		s.addField(Field{
			Name:     name,
			label:    `"` + name + `":`,
			Index:    index,
			Shape:    c.add(f.Type),
			Required: rule == "required",
			Always:   rule != "",
		}, f.Tag.Get("xml"))
	}
}

// addField records one property with what its xml tag says: "kind,attr",
// "cost" for the entries of a list, "offers>execution" for wrapped ones.
func (s *Shape) addField(f Field, tag string) {
	name, option, _ := strings.Cut(tag, ",")
	f.Attr = option == "attr"
	if f.Shape.Form == ListForm {
		f.Item = f.Name
		if _, item, ok := strings.Cut(name, ">"); ok {
			f.Item, f.Wrapped = item, true
		} else if name != "" {
			f.Item = name
		}
		if s.byItem == nil {
			s.byItem = map[string]int{}
		}
		s.byItem[f.Item] = len(s.Fields)
	}
	s.ByName[f.Name] = len(s.Fields)
	s.Fields = append(s.Fields, f)
}

// whole returns the kind that a short name stands for, and any other as it is.
func (s *Shape) whole(kind string) string {
	if whole, short := s.short[strings.ToLower(kind)]; short {
		return whole
	}
	return kind
}

// Of returns the shape that a kind selects.
func (s *Shape) Of(kind string) *Shape {
	if s.Form != FamilyForm {
		return s
	}
	if selected, ok := s.Kinds[s.whole(kind)]; ok {
		return selected
	}
	return s.unknown
}
