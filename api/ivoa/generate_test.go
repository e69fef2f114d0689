package ivoa

import (
	"fmt"
	"reflect"
	"slices"
	"strings"
	"time"

	"pgregory.net/rapid"
)

// arbitrary makes values of any shape: every kind, every property, and texts
// that have caused trouble in one form or another.
type arbitrary struct {
	t *rapid.T
	n int
}

func (a *arbitrary) draw(g *rapid.Generator[int]) int {
	a.n++
	return g.Draw(a.t, fmt.Sprint(a.n))
}

func (a *arbitrary) upTo(n int) int { return a.draw(rapid.IntRange(0, n)) }

// value sets v, which is zero, to anything of its shape.
func (a *arbitrary) value(s *Shape, v reflect.Value) {
	if s.Pointer {
		v.Set(reflect.New(s.Typ))
		v = v.Elem()
	}
	switch s.Form {
	case ObjectForm:
		a.object(s, v)
	case FamilyForm:
		selected, kind := a.kind(s)
		value := reflect.New(selected.Typ)
		a.object(selected, value.Elem())
		value.Elem().FieldByName("Kind").SetString(kind)
		v.Set(value)
	case ListForm:
		if n := a.upTo(2); n > 0 {
			v.Set(reflect.MakeSlice(s.Typ, n, n))
		}
		for i := range v.Len() {
			a.value(s.Elem, v.Index(i))
		}
	case MapForm:
		if n := a.upTo(3); n > 0 {
			v.Set(reflect.MakeMap(s.Typ))
			for range n {
				v.SetMapIndex(reflect.ValueOf(a.text()), reflect.ValueOf(a.text()))
			}
		}
	case RawForm:
		n := a.node(3)
		v.SetBytes(AppendNode(nil, &n))
	case TextForm:
		setText(v, a.text())
	case BoolForm:
		v.SetBool(a.upTo(1) == 1)
	case IntForm:
		v.SetInt(rapid.Int64().Draw(a.t, "integer") >> (64 - s.Bits))
	case FloatForm:
		v.SetFloat(rapid.Float64().Draw(a.t, "float"))
	case TimeForm:
		ms := rapid.Int64Range(-62135596800000+1, 253402300799999).Draw(a.t, "instant")
		v.Set(reflect.ValueOf(At(time.UnixMilli(ms))))
	}
}

func (a *arbitrary) object(s *Shape, v reflect.Value) {
	for _, f := range s.Fields {
		if f.Required || f.Always || a.upTo(1) == 1 {
			a.value(f.Shape, v.FieldByIndex(f.Index))
		}
		if raw := v.FieldByIndex(f.Index); f.Shape.Form == RawForm && string(raw.Bytes()) == "null" {
			raw.SetZero() // a property that is null is read as an absent one
		}
	}
	if s.Kind != "" {
		v.FieldByName("Kind").SetString(s.Kind)
	}
	if s.Rest == nil {
		return
	}
	if n := a.content(s); len(n.Names) > 0 {
		v.FieldByIndex(s.Rest).SetBytes(AppendNode(nil, &n))
	}
}

// content makes the members of an unknown kind, not those that every kind has.
func (a *arbitrary) content(s *Shape) Node {
	n := a.members(3)
	kept := Node{Form: ObjectForm}
	for i, name := range n.Names {
		if _, known := s.ByName[name]; !known {
			kept.Add(name, n.Items[i])
		}
	}
	return kept
}

func (a *arbitrary) kind(s *Shape) (*Shape, string) {
	kinds := []string{"urn:unheard-of", Schema + "/data/abstract-data-resource.yaml"}
	for kind := range s.Kinds {
		kinds = append(kinds, kind)
	}
	slices.Sort(kinds)
	kind := kinds[a.upTo(len(kinds)-1)]
	return s.Of(kind), kind
}

// node makes any JSON value.
func (a *arbitrary) node(depth int) Node {
	switch n := a.upTo(6); {
	case n == 0:
		return Node{}
	case n == 1:
		return Node{Form: BoolForm, Text: [...]string{"true", "false"}[a.upTo(1)]}
	case n == 2:
		number := [...]string{"0", "-1", "1.50", "1e3", "12345678901234567890", "-0.0"}[a.upTo(5)]
		return Node{Form: NumberForm, Text: number, Number: number}
	case n == 3 && depth > 0:
		list := Node{Form: ListForm}
		for range a.upTo(3) {
			list.Items = append(list.Items, a.node(depth-1))
		}
		return list
	case n == 4 && depth > 0:
		return a.members(depth - 1)
	}
	return Node{Form: TextForm, Text: a.text()}
}

func (a *arbitrary) members(depth int) Node {
	n := Node{Form: ObjectForm}
	for range a.upTo(3) {
		if name := a.text(); n.Member(name) == nil {
			n.Add(name, a.node(depth))
		}
	}
	return n
}

// troublesome texts look like something else in one form or another.
func troublesome() []string {
	return []string{
		"", " ", "a", "name", "text", "entry", "item", "json", "kind", "cost", "message", "xmlns", "xml:lang", "Xmlish",
		"null", "~", "true", "YES", "no", "off", ".inf", "NaN", "0", "010", "0x10", "1_000", "1e3", "+5", "1:30", "2026-12-01",
		"2026-12-01T00:00:00Z/P1D", "- a", "a: b", "a:", "a #b", "#", "?", "<<", "*a", "&a", "!!str", "%", "@", "`", "{}", "[]", "---", "...",
		"a\nb", "a\n", "\ttab", "a\r\nb", "trailing ", "'", `"`, `\`, "<b>&amp;</b>", "]]>", "ä", "\u2028", "\u0085", "\u00a0", "\U0001f426", "\ufeff",
		strings.Repeat("long ", 300),
	}
}

func (a *arbitrary) text() string {
	known := troublesome()
	if i := a.upTo(len(known) * 3 / 2); i < len(known) {
		return known[i]
	}
	return strings.Map(onlyXML, rapid.String().Draw(a.t, "text"))
}

// onlyXML drops the characters that XML has none for.
func onlyXML(r rune) rune {
	if r < 0x20 && r != '\t' && r != '\n' && r != '\r' || r == 0xfffe || r == 0xffff || r == 0xfffd {
		return -1
	}
	return r
}
