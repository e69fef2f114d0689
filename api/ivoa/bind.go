package ivoa

import (
	"fmt"
	"reflect"

	"starling/federation/text"
)

// binder turns a tree into a Go value, guided by the value's shape.
type binder struct {
	line    func(pos int) int
	limits  Limits
	entries int
	trail   trail
	notices []Notice
}

// MaxNotices bounds the unknown properties that are named: enough to mend a
// document by, too few to make an answer of a megabyte.
const MaxNotices = 32

// bind sets v, which is of the shape's type and is zero, from a node.
func (b *binder) bind(s *Shape, n *Node, v reflect.Value) error {
	switch {
	case n.surplus && n.Form == ObjectForm:
		b.warn(n, "the text beside its elements is ignored")
	case n.surplus:
		b.warn(n, "its XML attributes are ignored")
	}
	if s.Pointer {
		v.Set(reflect.New(s.Typ))
		v = v.Elem()
	}
	switch s.Form {
	case ObjectForm:
		return b.object(s, n, v)
	case FamilyForm:
		return b.member(s, n, v)
	case ListForm:
		return b.list(s, n, v)
	case MapForm:
		return b.textMap(n, v)
	case RawForm:
		raw, err := b.raw(n)
		v.SetBytes(raw)
		return err
	default:
		return b.scalar(s, n, v)
	}
}

// member binds one of a family: the kind says which.
func (b *binder) member(s *Shape, n *Node, v reflect.Value) error {
	kind, err := b.kindOf(n)
	if err != nil {
		return err
	}
	selected := s.Of(kind)
	value := reflect.New(selected.Typ)
	if err := b.object(selected, n, value.Elem()); err != nil {
		return err
	}
	if whole := s.whole(kind); whole != kind {
		selected.Fields[selected.ByName["kind"]].in(value.Elem()).SetString(whole)
	}
	v.Set(value)
	return nil
}

// kindOf returns the kind that an object must have.
func (b *binder) kindOf(n *Node) (string, error) {
	if n.Form != ObjectForm {
		return "", b.want(ObjectForm, n)
	}
	kind := n.Member("kind")
	if kind == nil || kind.Form == nullForm {
		return "", b.in("kind", n, "a kind is required")
	}
	if kind.Form != TextForm || kind.Text == "" {
		return "", b.in("kind", kind, "the kind must be a URI")
	}
	return kind.Text, nil
}

func (b *binder) object(s *Shape, n *Node, v reflect.Value) error {
	if n.Form != ObjectForm {
		return b.want(ObjectForm, n)
	}
	if s.needKind {
		if _, err := b.kindOf(n); err != nil {
			return err
		}
	}
	var rest Node
	for i, name := range n.Names {
		value := &n.Items[i]
		if value.twice {
			return b.in(name, value, "the element stands twice")
		}
		at, known := s.ByName[name]
		if !known {
			b.unknown(s, n, &rest, name, value)
			continue
		}
		if value.Form == nullForm {
			continue
		}
		f := &s.Fields[at]
		b.trail = append(b.trail, step{name, -1})
		if err := b.bind(f.Shape, value, f.in(v)); err != nil {
			return err
		}
		b.trail = b.trail[:len(b.trail)-1]
	}
	if err := b.required(s, n); err != nil {
		return err
	}
	s.defaultKind(v)
	return b.keep(s, &rest, v)
}

// defaultKind sets the kind that Encode would write in its absence.
func (s *Shape) defaultKind(v reflect.Value) {
	if s.Kind == "" {
		return
	}
	if kind := s.Fields[s.ByName["kind"]].in(v); kind.Len() == 0 {
		kind.SetString(s.Kind)
	}
}

// unknown keeps a member that no field has where the shape has room for it, and
// gives notice of it otherwise.
func (b *binder) unknown(s *Shape, n, rest *Node, name string, value *Node) {
	if s.Rest != nil {
		rest.Add(name, *value)
		return
	}
	if len(b.notices) > MaxNotices {
		return
	}
	if len(b.notices) == MaxNotices {
		b.notices = append(b.notices, Notice{Message: "more unknown properties ignored"})
		return
	}
	b.notices = append(b.notices, Notice{
		Path:    append(b.trail, step{name, -1}).String(),
		Line:    b.line(value.pos),
		Message: fmt.Sprintf("unknown property %s ignored", Clip(name)),
		Meant:   s.meant(n, name),
	})
}

// warn gives notice that a part of the current value has no effect.
func (b *binder) warn(n *Node, message string) {
	if len(b.notices) < MaxNotices {
		b.notices = append(b.notices, Notice{Path: b.trail.String(), Line: b.line(n.pos), Message: message})
	}
}

// meant is the property of an object that was probably meant by an unknown one:
// one that isn't there.
func (s *Shape) meant(n *Node, name string) string {
	var absent []string
	for i := range s.Fields {
		if n.Member(s.Fields[i].Name) == nil {
			absent = append(absent, s.Fields[i].Name)
		}
	}
	return text.Nearest(name, absent)
}

// keep stores the unknown members of a value whose kind isn't known.
func (b *binder) keep(s *Shape, rest *Node, v reflect.Value) error {
	if s.Rest == nil || len(rest.Names) == 0 {
		return nil
	}
	rest.Form = ObjectForm
	raw, err := b.raw(rest)
	v.FieldByIndex(s.Rest).SetBytes(raw)
	return err
}

func (b *binder) required(s *Shape, n *Node) error {
	for i := range s.Fields {
		f := &s.Fields[i]
		if !f.Required {
			continue
		}
		if value := n.Member(f.Name); value == nil || value.Form == nullForm {
			return b.in(f.Name, n, "a value is required")
		}
	}
	return nil
}

func (b *binder) list(s *Shape, n *Node, v reflect.Value) error {
	if n.Form != ListForm {
		return b.want(ListForm, n)
	}
	if len(n.Items) == 0 {
		return nil
	}
	if err := b.count(n, len(n.Items)); err != nil {
		return err
	}
	list := reflect.MakeSlice(s.Typ, len(n.Items), len(n.Items))
	for i := range n.Items {
		b.trail = append(b.trail, step{"", i})
		if n.Items[i].Form == nullForm && s.Elem.Form != RawForm {
			return b.want(s.Elem.Form, &n.Items[i])
		}
		if err := b.bind(s.Elem, &n.Items[i], list.Index(i)); err != nil {
			return err
		}
		b.trail = b.trail[:len(b.trail)-1]
	}
	v.Set(list)
	return nil
}

func (b *binder) textMap(n *Node, v reflect.Value) error {
	if n.Form != ObjectForm {
		return b.want(MapForm, n)
	}
	if err := b.count(n, len(n.Items)); err != nil {
		return err
	}
	values := make(map[string]string, len(n.Items))
	for i, name := range n.Names {
		value := &n.Items[i]
		if value.twice {
			return b.in(name, value, "the element stands twice")
		}
		switch value.Form {
		case TextForm, NumberForm, BoolForm:
			values[name] = value.Text
		case nullForm:
			if value.bare {
				b.warn(value, fmt.Sprintf("%q has no value and is ignored: write NAME: VALUE, and quote a value that has commas", Clip(name)))
			}
		default:
			b.trail = append(b.trail, step{name, -1})
			return b.want(TextForm, value)
		}
	}
	if len(values) > 0 {
		v.Set(reflect.ValueOf(values))
	}
	return nil
}

// raw writes a node as JSON, counting its lists.
func (b *binder) raw(n *Node) (Raw, error) {
	if err := b.countAll(n); err != nil {
		return nil, err
	}
	return AppendNode(nil, n), nil
}

func (b *binder) countAll(n *Node) error {
	if n.Form == ListForm {
		if err := b.count(n, len(n.Items)); err != nil {
			return err
		}
	}
	for i := range n.Items {
		if err := b.countAll(&n.Items[i]); err != nil {
			return err
		}
	}
	return nil
}

// count adds the entries of a list or map to those seen.
func (b *binder) count(n *Node, entries int) error {
	if b.entries += entries; b.entries <= b.limits.Entries {
		return nil
	}
	err := b.fail(n, fmt.Sprintf("the lists have more than %d entries together", b.limits.Entries))
	err.Limit = true
	return err
}

func (b *binder) want(f Form, n *Node) error {
	return b.fail(n, fmt.Sprintf("%v is wanted here, not %s", f, describe(n)))
}

func (b *binder) in(name string, n *Node, message string) error {
	b.trail = append(b.trail, step{name, -1})
	return b.fail(n, message)
}

func (b *binder) fail(n *Node, message string) *SyntaxError {
	return &SyntaxError{Path: clipPath(b.trail.String()), Line: b.line(n.pos), Message: message}
}

// describe shows a node in a message: a scalar by its text.
func describe(n *Node) string {
	switch n.Form {
	case NumberForm, BoolForm:
		return Clip(n.Text)
	case TextForm:
		return fmt.Sprintf("%q", Clip(n.Text))
	}
	return n.Form.String()
}
