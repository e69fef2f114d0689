package node

import (
	"reflect"
	"testing"

	"github.com/stretchr/testify/assert"

	"starling/api/ivoa"
	"starling/federation/identity"
	"starling/node/store"
	"starling/node/verdict"
)

func TestADiffHasOnlyTheFieldsThatDiffer(t *testing.T) {
	was := store.Session{
		Tries: 1, Summary: "python3 fit.py", Plan: store.Plan{Queued: true}, ExitCode: new(3),
		Array:    &store.Array{Running: []store.Run{{Name: "1"}, {Name: "2"}, {Name: "3"}}},
		Messages: []ivoa.Message{{Kind: "first"}},
	}
	for want, edit := range map[string]func(*store.Session){
		"":                                  func(s *store.Session) { s.Modified++; s.Trail = []store.Step{{Seq: 1}} },
		"Tries=1->2":                        func(s *store.Session) { s.Tries++ },
		"Held=true Plan.Queued=true->false": func(s *store.Session) { s.Held = true; s.Plan.Queued = false },
		"Summary=?":                         func(s *store.Session) { s.Summary = "other" },
		"ExitCode=3->0":                     func(s *store.Session) { s.ExitCode = new(0) },
		"ExitCode=nil":                      func(s *store.Session) { s.ExitCode = nil },
		"Progress=0":                        func(s *store.Session) { s.Progress = new(0.0) },
		"Plan.Duration=1s":                  func(s *store.Session) { s.Plan.Duration = 1000 },
		"Messages+=[{Kind=second Text=?}]":  func(s *store.Session) { s.Messages = append(s.Messages, ivoa.Message{Kind: "second", Text: "x"}) },
		"Array.Running-=[{Name=2}]":         func(s *store.Session) { s.Array = &store.Array{Running: []store.Run{{Name: "1"}, {Name: "3"}}} },
		"Obstacle={Cause=funds Reason=?}": func(s *store.Session) {
			s.Obstacle = &verdict.Obstacle{Verdict: verdict.Verdict{Cause: "funds", Reason: "x"}}
		},
		"Sites+=[a b c d e f g h and 1 more]": func(s *store.Session) { s.Sites = []identity.NodeName{"a", "b", "c", "d", "e", "f", "g", "h", "i"} },
	} {
		is := was
		edit(&is)
		assert.Equal(t, want, diffJobs(&was, &is))
	}
}

// Promise 8. A field that is added later is covered too.
func TestADiffShowsNoFreeText(t *testing.T) {
	const secret = "hunter2"
	var fill func(v reflect.Value, field string)
	fill = func(v reflect.Value, field string) {
		switch {
		case !v.CanSet():
		case v.Type() == reflect.TypeFor[ivoa.Location]():
			v.Set(reflect.ValueOf(ivoa.ParseLocation("https://h/" + secret)))
		case v.Kind() == reflect.String && !isPublicText(v.Type(), field):
			v.SetString(secret)
		case v.Kind() == reflect.Pointer:
			v.Set(reflect.New(v.Type().Elem()))
			fill(v.Elem(), field)
		case v.Kind() == reflect.Slice && v.Type().Elem().Kind() == reflect.Uint8:
			v.SetBytes([]byte(secret))
		case v.Kind() == reflect.Slice:
			v.Set(reflect.MakeSlice(v.Type(), 1, 1))
			fill(v.Index(0), field)
		case v.Kind() == reflect.Map:
			key, value := reflect.New(v.Type().Key()).Elem(), reflect.New(v.Type().Elem()).Elem()
			fill(key, "")
			fill(value, "")
			v.Set(reflect.MakeMap(v.Type()))
			v.SetMapIndex(key, value)
		case v.Kind() == reflect.Struct:
			for i := range v.NumField() {
				fill(v.Field(i), v.Type().Name()+"."+v.Type().Field(i).Name)
			}
		}
	}
	var full store.Session
	fill(reflect.ValueOf(&full).Elem(), "")

	diff := diffJobs(&store.Session{}, &full) + " " + diffJobs(&full, &store.Session{})
	assert.NotContains(t, diff, secret)
	for _, hidden := range []string{"AcceptKey=?", "Summary=?", "Labels=?", "BringTokens=?", "StoreAccess.Grants=?", "Hash=?", "Location=?", "Text=?"} {
		assert.Contains(t, diff, hidden)
	}
	assert.Regexp(t, `Notify\+=\[\{(\w+=(\?|\[\?\]) ?)+\}\]`, diff)
}
