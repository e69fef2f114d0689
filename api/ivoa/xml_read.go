package ivoa

import (
	"fmt"
	"slices"
	"strings"
)

// readXML reads a body as a document of some shape. XML says neither what is a
// number nor what is a list; the shape does.
func readXML(body []byte, s *Shape, b *budget) (Node, error) {
	root, err := parseXML(body, b)
	if err != nil {
		return Node{}, err
	}
	if s.Root != "" && s.Form == ObjectForm && root.name != s.Root && root.name != s.Typ.Name() {
		return Node{}, &SyntaxError{Message: fmt.Sprintf("the root element is %s, where %s is wanted", Clip(root.name), s.Root)}
	}
	return s.node(root), nil
}

// node turns an element into a tree. It never fails: what doesn't fit the shape
// is for the binder to refuse, which knows how to say so.
func (s *Shape) node(e *element) Node {
	switch s.Form {
	case ObjectForm:
		return s.object(e)
	case FamilyForm:
		return s.Of(e.kind()).object(e)
	case MapForm:
		return mapNode(e)
	case RawForm:
		return genericNode(e)
	default:
		return s.scalar(e)
	}
}

// kind returns the kind that an element has as an attribute or, from less
// careful writers, as a child.
func (e *element) kind() string {
	if kind := e.attr("kind"); kind != "" {
		return kind
	}
	for _, child := range e.children {
		if child.name == "kind" {
			return string(child.text)
		}
	}
	return ""
}

// scalar reads an element's text. Space around numbers, truth values and
// instants means nothing; in text it is kept.
func (s *Shape) scalar(e *element) Node {
	if len(e.children) > 0 {
		return Node{Form: ObjectForm, pos: e.pos}
	}
	n := s.scalarText(string(e.text), e.pos)
	n.surplus = slices.ContainsFunc(significant(e), func(a attribute) bool { return a.name != "type" }) // the shape knows the type
	return n
}

func (s *Shape) scalarText(text string, pos int) Node {
	n := Node{Form: TextForm, pos: pos, Text: text}
	if s.Form == TextForm {
		return n
	}
	n.Text = strings.TrimSpace(text)
	switch {
	case s.Form == BoolForm && (n.Text == "true" || n.Text == "1"):
		n.Form, n.Text = BoolForm, "true"
	case s.Form == BoolForm && (n.Text == "false" || n.Text == "0"):
		n.Form, n.Text = BoolForm, "false"
	case (s.Form == IntForm || s.Form == FloatForm) && isJSONNumber(n.Text):
		n.Form, n.Number = NumberForm, n.Text
	}
	return n
}

// object reads attributes and children as members. The entries of a list are
// children of one name, or stand together in an element named for the property.
func (s *Shape) object(e *element) Node {
	n := Node{Form: ObjectForm, pos: e.pos, surplus: !e.blank()}
	if len(e.children) == 0 && !e.blank() {
		return Node{Form: TextForm, pos: e.pos, Text: string(e.text)}
	}
	m := members{node: &n, at: map[string]int{}}
	for _, a := range e.attrs {
		if i, ok := s.ByName[a.name]; ok {
			m.set(a.name, s.Fields[i].Shape.scalarText(a.value, e.pos))
			continue
		}
		m.set(a.name, Node{Form: TextForm, pos: e.pos, Text: a.value})
	}
	for _, child := range e.children {
		s.child(&m, child)
	}
	return n
}

func (s *Shape) child(m *members, child *element) {
	if i, ok := s.byItem[child.name]; ok && !s.Fields[i].Wrapped && !s.Fields[i].wraps(child) {
		m.append(s.Fields[i].Name, s.Fields[i].Shape.Elem.node(child))
		return
	}
	i, ok := s.ByName[child.name]
	switch {
	case !ok:
		m.generic(child)
	case s.Fields[i].Shape.Form != ListForm:
		m.set(child.name, s.Fields[i].Shape.node(child))
	case s.Fields[i].wraps(child):
		m.list(child.name, child.pos)
		for _, entry := range child.children {
			m.append(child.name, s.Fields[i].Shape.Elem.node(entry))
		}
	default:
		m.append(child.name, s.Fields[i].Shape.Elem.node(child))
	}
}

// wraps reports whether an element holds a list's entries, rather than being one.
func (f *Field) wraps(e *element) bool {
	if e.name != f.Name || f.Item == f.Name {
		return false
	}
	for _, child := range e.children {
		if child.name != f.Item {
			return false
		}
	}
	return len(e.attrs) == 0 && e.blank()
}

// mapNode reads a map: each child is an entry, named by its element or, where
// the name isn't one of XML's, by the attribute of <entry name="…">.
func mapNode(e *element) Node {
	n := Node{Form: ObjectForm, pos: e.pos}
	if len(e.children) == 0 && !e.blank() {
		return Node{Form: TextForm, pos: e.pos, Text: string(e.text)}
	}
	text := Shape{Form: TextForm}
	m := members{node: &n, at: map[string]int{}}
	for _, a := range significant(e) {
		m.set(a.name, text.scalarText(a.value, e.pos))
	}
	holdsData := func(a attribute) bool { return a.name == "name" || a.name == "key" || a.name == "value" }
	for _, child := range e.children {
		value := text.scalar(child)
		if slices.ContainsFunc(significant(child), holdsData) { // the binder refuses an object, so they aren't lost silently
			value = genericObject(child)
		}
		m.set(nameOf(child), value)
	}
	return n
}

// entryName is the element of a member whose name is none of XML's.
const entryName = "entry"

func nameOf(e *element) string {
	if e.name != entryName {
		return e.name
	}
	for _, a := range e.attrs {
		if a.name == "name" {
			return a.value
		}
	}
	return e.name
}

// members builds an object's members from children that may stand apart.
type members struct {
	node *Node
	at   map[string]int
}

// set adds a member; the same again makes it a twin that the binder refuses.
func (m *members) set(name string, value Node) {
	if i, ok := m.at[name]; ok {
		m.node.Items[i].twice = true
		return
	}
	m.at[name] = len(m.node.Names)
	m.node.Add(name, value)
}

// list adds an empty list, unless there is one.
func (m *members) list(name string, pos int) {
	if _, ok := m.at[name]; !ok {
		m.set(name, Node{Form: ListForm, pos: pos})
	}
}

// append adds an entry to the list of a name.
func (m *members) append(name string, entry Node) {
	m.list(name, entry.pos)
	list := &m.node.Items[m.at[name]]
	if list.Form != ListForm { // an attribute took the name
		list.twice = true
		return
	}
	list.Items = append(list.Items, entry)
}

// isXMLName reports whether a name can be an element's: ASCII letters, digits
// and a few signs, and not reserved by XML.
func isXMLName(s string) bool {
	if s == "" || !isLetter(s[0]) && s[0] != '_' || len(s) >= 3 && strings.EqualFold(s[:3], "xml") {
		return false
	}
	for i := range len(s) {
		if c := s[i]; !isLetter(c) && (c < '0' || c > '9') && c != '_' && c != '-' && c != '.' {
			return false
		}
	}
	return true
}
