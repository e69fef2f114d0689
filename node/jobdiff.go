package node

import (
	"fmt"
	"reflect"
	"strings"
	"time"

	"starling/accounting"
	"starling/api/despatch"
	"starling/api/ivoa"
	"starling/federation/identity"
	"starling/node/store"
	"starling/node/verdict"
	"starling/scheduling"
)

const (
	// hiddenValue stands for a value that may hold a secret.
	hiddenValue = "?"
	// maxShownElements keeps the line of a large array readable.
	maxShownElements = 8
)

// diffJobs lists the fields in which two versions of a job differ: NAME=OLD->NEW, or NAME=NEW if the old value is zero,
// and NAME-=[…] and NAME+=[…] for lists. It leaves out the phase, and the trail and time that only repeat the change.
func diffJobs(was, is *store.Session) string {
	var d jobDiff
	d.compareStructs("", reflect.ValueOf(was).Elem(), reflect.ValueOf(is).Elem())
	return strings.Join(d, " ")
}

// isPublicText reports whether a string may be logged, by its type or by its field, such as "Attempt.Stop". All other
// strings are hidden, so that a new field can't leak a secret.
func isPublicText(t reflect.Type, field string) bool {
	switch t {
	case reflect.TypeFor[identity.NodeName](), reflect.TypeFor[identity.Trace](), reflect.TypeFor[ivoa.SessionPhase](),
		reflect.TypeFor[verdict.Outcome](), reflect.TypeFor[verdict.Cause](), reflect.TypeFor[store.Cause](), reflect.TypeFor[despatch.Cause](),
		reflect.TypeFor[scheduling.Priority](), reflect.TypeFor[scheduling.TimingKind](),
		reflect.TypeFor[accounting.Period](), reflect.TypeFor[accounting.Resource](), reflect.TypeFor[accounting.Unit]():
		return true
	}
	switch field {
	case "Attempt.Stop", "Part.Name", "Run.Name", "JobID.Run", "Array.Indices", "Terms.RanOutOf", "Message.Kind", "Wait.Lacks":
		return true
	}
	return false
}

// jobDiff has one element for each difference.
type jobDiff []string

func (d *jobDiff) compareStructs(prefix string, was, is reflect.Value) {
	t := was.Type()
	for i := range t.NumField() {
		a, b := was.Field(i), is.Field(i)
		if !a.CanInterface() || identical(a, b) {
			continue
		}
		field := t.Field(i)
		switch name := t.Name() + "." + field.Name; {
		case name == "Session.Phase", name == "Session.Trail", name == "Session.Modified":
		case field.Anonymous && a.Kind() == reflect.Struct:
			d.compareStructs(prefix, a, b)
		default:
			d.compare(prefix+field.Name, name, a, b)
		}
	}
}

// compare adds the differences of two values that aren't identical.
func (d *jobDiff) compare(path, field string, was, is reflect.Value) {
	switch kind := was.Kind(); {
	case kind == reflect.Pointer && is.IsNil():
		*d = append(*d, path+"=nil")
	case kind == reflect.Pointer && !was.IsNil():
		d.compare(path, field, was.Elem(), is.Elem())
	case kind == reflect.Struct && !printsItself(was):
		d.compareStructs(path+".", was, is)
	case isList(was):
		d.compareLists(path, field, was, is)
	case was.IsZero() || showValue(was, field) == hiddenValue && !is.IsZero():
		*d = append(*d, path+"="+showValue(is, field))
	default:
		*d = append(*d, path+"="+showValue(was, field)+"->"+showValue(is, field))
	}
}

// compareLists shows what lies between the common beginning and the common end.
func (d *jobDiff) compareLists(path, field string, was, is reflect.Value) {
	start, wasEnd, isEnd := 0, was.Len(), is.Len()
	for start < min(wasEnd, isEnd) && identical(was.Index(start), is.Index(start)) {
		start++
	}
	for start < min(wasEnd, isEnd) && identical(was.Index(wasEnd-1), is.Index(isEnd-1)) {
		wasEnd--
		isEnd--
	}
	if wasEnd-start == 1 && isEnd-start == 1 {
		d.compare(fmt.Sprintf("%s[%d]", path, start), field, was.Index(start), is.Index(start))
		return
	}
	if start < wasEnd {
		*d = append(*d, path+"-="+showValue(was.Slice(start, wasEnd), field))
	}
	if start < isEnd {
		*d = append(*d, path+"+="+showValue(is.Slice(start, isEnd), field))
	}
}

// identical compares addressable values. It passes their addresses, since a copy of each would be allocated.
func identical(a, b reflect.Value) bool {
	switch a.Kind() {
	case reflect.Struct, reflect.Slice, reflect.Pointer, reflect.Map, reflect.Array, reflect.Interface:
		return reflect.DeepEqual(a.Addr().Interface(), b.Addr().Interface())
	default:
		return a.Equal(b)
	}
}

func isList(v reflect.Value) bool {
	return v.Kind() == reflect.Slice && v.Type().Elem().Kind() != reflect.Uint8
}

// printsItself reports whether a struct is one value.
func printsItself(v reflect.Value) bool {
	t := v.Type()
	return t == reflect.TypeFor[time.Time]() || t == reflect.TypeFor[ivoa.Time]() || t == reflect.TypeFor[identity.JobID]() ||
		t == reflect.TypeFor[ivoa.Location]()
}

func showValue(v reflect.Value, field string) string {
	switch kind := v.Kind(); {
	case kind == reflect.Pointer && !v.IsNil():
		return showValue(v.Elem(), field)
	case isList(v):
		return showList(v, field)
	case kind == reflect.Struct && !printsItself(v):
		return "{" + strings.Join(showFields(v), " ") + "}"
	case v.IsZero() && kind != reflect.Bool:
		return "0"
	case v.Type() == reflect.TypeFor[ivoa.Location]():
		return hiddenValue
	case kind == reflect.String && isPublicText(v.Type(), field):
		return v.String()
	case kind == reflect.Struct, kind == reflect.Bool, v.CanInt(), v.CanUint(), v.CanFloat(), v.Type() == reflect.TypeFor[identity.UUID]():
		return fmt.Sprint(v.Interface())
	}
	return hiddenValue
}

func showList(list reflect.Value, field string) string {
	var shown []string
	for i := range min(list.Len(), maxShownElements) {
		shown = append(shown, showValue(list.Index(i), field))
	}
	if list.Len() > maxShownElements {
		shown = append(shown, fmt.Sprintf("and %d more", list.Len()-maxShownElements))
	}
	return "[" + strings.Join(shown, " ") + "]"
}

// showFields returns the fields of a struct that aren't zero.
func showFields(v reflect.Value) (shown []string) {
	t := v.Type()
	for i := range t.NumField() {
		value := v.Field(i)
		if !value.CanInterface() || value.IsZero() {
			continue
		}
		field := t.Field(i)
		if field.Anonymous && value.Kind() == reflect.Struct {
			shown = append(shown, showFields(value)...)
			continue
		}
		shown = append(shown, field.Name+"="+showValue(value, t.Name()+"."+field.Name))
	}
	return shown
}
