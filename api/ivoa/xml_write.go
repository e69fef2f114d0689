package ivoa

import (
	"bytes"
	"encoding/xml"
)

// appendXML appends a tree as an XML document of some shape.
func appendXML(out []byte, n *Node, s *Shape) []byte {
	w := xmlWriter{out: append(out, xml.Header...)}
	name := s.Root
	if name == "" {
		name = s.Typ.Name()
	}
	w.value(labelled(name), s, n, 0)
	return append(w.out, '\n')
}

type xmlWriter struct{ out []byte }

// value writes one element.
func (w *xmlWriter) value(name label, s *Shape, n *Node, depth int) {
	switch s.Form {
	case ObjectForm:
		w.object(name, s, n, depth)
	case FamilyForm:
		w.object(name, s.Of(n.Member("kind").Text), n, depth)
	case MapForm:
		w.textMap(name, n, depth)
	case RawForm:
		w.generic(name, n, depth)
	default:
		w.leaf(name, "", n)
	}
}

func (w *xmlWriter) object(name label, s *Shape, n *Node, depth int) {
	w.open(name)
	inner := 0
	for i, member := range n.Names {
		if at, ok := s.ByName[member]; ok && s.Fields[at].Attr {
			w.attr(member, n.Items[i].Text)
			continue
		}
		inner++
	}
	if inner == 0 {
		w.raw("/>")
		return
	}
	w.raw(">")
	for i, member := range n.Names {
		at, ok := s.ByName[member]
		switch {
		case !ok:
			w.line(depth + 1)
			w.generic(s.restLabel(member), &n.Items[i], depth+1)
		case s.Fields[at].Attr:
		case s.Fields[at].Shape.Form == ListForm:
			w.list(&s.Fields[at], &n.Items[i], depth+1)
		default:
			w.line(depth + 1)
			w.value(labelled(member), s.Fields[at].Shape, &n.Items[i], depth+1)
		}
	}
	w.line(depth)
	w.close(name)
}

// restLabel names a member of an unknown kind: the name of a list's entries
// would make it one of them.
func (s *Shape) restLabel(member string) label {
	if _, taken := s.byItem[member]; taken {
		return entryLabelled(member)
	}
	return labelled(member)
}

func (w *xmlWriter) list(f *Field, n *Node, depth int) {
	if f.Wrapped {
		w.line(depth)
		w.open(labelled(f.Name))
		w.raw(">")
		depth++
	}
	for i := range n.Items {
		w.line(depth)
		w.value(labelled(f.Item), f.Shape.Elem, &n.Items[i], depth)
	}
	if f.Wrapped {
		w.line(depth - 1)
		w.close(labelled(f.Name))
	}
}

func (w *xmlWriter) textMap(name label, n *Node, depth int) {
	w.open(name)
	w.raw(">")
	for i, entry := range n.Names {
		w.line(depth + 1)
		w.leaf(labelled(entry), "", &n.Items[i])
	}
	w.line(depth)
	w.close(name)
}

// generic writes a value without a shape so that genericNode reads it back.
func (w *xmlWriter) generic(name label, n *Node, depth int) {
	switch {
	case n.Form == TextForm:
		w.leaf(name, "", n)
	case n.Form == nullForm:
		w.leaf(name, "null", n)
	case n.Form == BoolForm:
		w.leaf(name, "boolean", n)
	case n.Form == NumberForm:
		w.leaf(name, "number", n)
	case n.Form == ListForm:
		w.container(name, "array", n, depth)
	case len(n.Items) == 0:
		w.leaf(name, "object", n)
	default:
		w.container(name, "", n, depth)
	}
}

func (w *xmlWriter) container(name label, marker string, n *Node, depth int) {
	w.tag(name, marker)
	for i := range n.Items {
		child := labelled(itemName)
		if n.Form == ObjectForm {
			child = labelled(n.Names[i])
		}
		w.line(depth + 1)
		w.generic(child, &n.Items[i], depth+1)
	}
	if len(n.Items) > 0 {
		w.line(depth)
	}
	w.close(name)
}

// leaf writes an element that holds text alone.
func (w *xmlWriter) leaf(name label, marker string, n *Node) {
	w.tag(name, marker)
	w.text(n.Text)
	w.close(name)
}

// tag opens an element, with its type where that must be said.
func (w *xmlWriter) tag(name label, marker string) {
	w.open(name)
	if marker != "" {
		w.attr(typeAttr, marker)
	}
	w.raw(">")
}

// label is how an element is named: by itself or, where its name is not one of
// XML's or has another meaning in its place, as <entry name="…">.
type label struct {
	element string
	entry   bool
	name    string // of an entry
}

func labelled(name string) label {
	if isXMLName(name) {
		return label{element: name}
	}
	return entryLabelled(name)
}

func entryLabelled(name string) label { return label{entryName, true, name} }

// open begins a tag.
func (w *xmlWriter) open(l label) {
	w.raw("<" + l.element)
	if l.entry {
		w.attr("name", l.name)
	}
}

func (w *xmlWriter) close(l label) { w.raw("</" + l.element + ">") }

func (w *xmlWriter) attr(name, value string) {
	w.raw(" " + name + `="`)
	w.text(value)
	w.raw(`"`)
}

func (w *xmlWriter) text(s string) {
	b := bytes.NewBuffer(w.out)
	_ = xml.EscapeText(b, []byte(s)) // a buffer never fails
	w.out = b.Bytes()
}

func (w *xmlWriter) line(depth int) {
	w.out = appendSpaces(append(w.out, '\n'), 2*depth)
}

func (w *xmlWriter) raw(s string) { w.out = append(w.out, s...) }
