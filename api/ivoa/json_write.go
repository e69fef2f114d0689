package ivoa

import (
	"errors"
	"fmt"
	"math"
	"reflect"
	"slices"
	"strconv"
)

// jsonWriter appends values as JSON, guided by their shapes. The first thing
// that can't be written stops it.
type jsonWriter struct {
	codec *Codec
	out   []byte
	err   error
}

func (w *jsonWriter) value(s *Shape, v reflect.Value) {
	if s.Pointer {
		if v.IsNil() {
			w.fail(errors.New("a list has a nil entry"))
			return
		}
		v = v.Elem()
	}
	switch s.Form {
	case ObjectForm:
		w.object(s, v)
	case FamilyForm:
		w.member(s, v)
	case ListForm:
		w.list(s, v)
	case MapForm:
		w.textMap(v)
	case RawForm:
		w.raw(v.Bytes())
	case TextForm:
		w.text(textIn(v))
	case BoolForm:
		w.out = strconv.AppendBool(w.out, v.Bool())
	case IntForm:
		w.out = strconv.AppendInt(w.out, v.Int(), 10)
	case FloatForm:
		w.float(v.Float())
	case TimeForm:
		w.time(v)
	}
}

func (w *jsonWriter) member(s *Shape, v reflect.Value) {
	if v.IsNil() || v.Elem().Kind() != reflect.Pointer || v.Elem().IsNil() {
		w.fail(errors.New("a list has a nil entry"))
		return
	}
	concrete := v.Elem().Elem()
	w.object(w.codec.shapes[concrete.Type()], concrete)
}

func (w *jsonWriter) object(s *Shape, v reflect.Value) {
	w.out = append(w.out, '{')
	start := len(w.out)
	for i := range s.Fields {
		f := &s.Fields[i]
		value := f.in(v)
		if !f.Always && empty(f.Shape, value) {
			w.defaultKind(s, f, start)
			continue
		}
		w.label(f.label, start)
		w.value(f.Shape, value)
	}
	if s.Rest != nil {
		w.rest(s, v.FieldByIndex(s.Rest).Bytes(), start)
	}
	w.out = append(w.out, '}')
}

// defaultKind writes the kind of a value whose author left it out.
func (w *jsonWriter) defaultKind(s *Shape, f *Field, start int) {
	switch {
	case f.Name != "kind":
	case s.Kind != "":
		w.label(f.label, start)
		w.text(s.Kind)
	case s.Rest != nil:
		w.fail(errors.New("a value of unknown kind must say its kind"))
	}
}

func (w *jsonWriter) label(label string, start int) {
	if len(w.out) > start {
		w.out = append(w.out, ',')
	}
	w.out = append(w.out, label...)
}

// rest writes the members that came with a value of unknown kind.
func (w *jsonWriter) rest(s *Shape, content Raw, start int) {
	if len(content) == 0 {
		return
	}
	n, err := readJSON(content, &budget{limits: Unlimited}, nil)
	if err != nil || n.Form != ObjectForm {
		w.fail(fmt.Errorf("the content of an unknown kind is not a JSON object: %w", err))
		return
	}
	for i, name := range n.Names {
		if _, known := s.ByName[name]; known {
			continue
		}
		w.label(string(appendText(nil, name))+":", start)
		w.out = AppendNode(w.out, &n.Items[i])
	}
}

func (w *jsonWriter) list(s *Shape, v reflect.Value) {
	w.out = append(w.out, '[')
	for i := range v.Len() {
		if i > 0 {
			w.out = append(w.out, ',')
		}
		w.value(s.Elem, v.Index(i))
	}
	w.out = append(w.out, ']')
}

// textMap writes names in order, so that equal values are equal bytes.
func (w *jsonWriter) textMap(v reflect.Value) {
	values := v.Interface().(map[string]string)
	names := make([]string, 0, len(values))
	for name := range values {
		names = append(names, name)
	}
	slices.Sort(names)
	w.out = append(w.out, '{')
	for i, name := range names {
		if i > 0 {
			w.out = append(w.out, ',')
		}
		w.text(name)
		w.out = append(w.out, ':')
		w.text(values[name])
	}
	w.out = append(w.out, '}')
}

func (w *jsonWriter) raw(raw Raw) {
	n, err := readJSON(raw, &budget{limits: Unlimited}, nil)
	if err != nil {
		w.fail(fmt.Errorf("a raw value is not JSON: %w", err))
		return
	}
	w.out = AppendNode(w.out, &n)
}

func (w *jsonWriter) text(s string) { w.out = appendText(w.out, s) }

func (w *jsonWriter) float(f float64) {
	if math.IsNaN(f) || math.IsInf(f, 0) {
		w.fail(fmt.Errorf("%v is not a number on the wire", f))
		return
	}
	w.out = appendFloat(w.out, f)
}

func (w *jsonWriter) time(v reflect.Value) {
	w.out = append(w.out, '"')
	w.out = timeIn(v).UTC().AppendFormat(w.out, InstantLayout)
	w.out = append(w.out, '"')
}

func (w *jsonWriter) fail(err error) {
	if w.err == nil {
		w.err = err
	}
	w.out = append(w.out, "null"...)
}

// timeIn returns the instant in v, without a copy on the heap where v has a place.
func timeIn(v reflect.Value) Time {
	if v.CanAddr() {
		return *v.Addr().Interface().(*Time)
	}
	return v.Interface().(Time)
}

// empty reports whether a property is left out.
func empty(s *Shape, v reflect.Value) bool {
	switch s.Form {
	case ListForm, MapForm:
		return v.Len() == 0
	case RawForm:
		return v.Len() == 0
	case TimeForm:
		if !s.Pointer {
			return timeIn(v).IsZero()
		}
	}
	return v.IsZero()
}
