package simulation

import (
	"context"
	"encoding/json"
	"net/http"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"starling/node/store"
)

type remedy struct {
	Kind, Advice string
	Values       map[string]string
}

type message struct {
	Message string
	Values  map[string]string
}

// assertNames checks that a sentence advises commands only in the parts that its remedies name.
func assertNames(t *testing.T, sentence string, remedies []remedy, kinds ...string) {
	t.Helper()
	var named []string
	for _, r := range remedies {
		assert.Contains(t, sentence, r.Advice)
		sentence, named = strings.Replace(sentence, r.Advice, "", 1), append(named, r.Kind)
	}
	assert.Equal(t, kinds, named)
	assert.NotRegexp(t, "`starling|--even", sentence)
}

func TestAnExplanationNamesItsRemediesAtEveryNode(t *testing.T) {
	simulate(t, 2, func(t *testing.T, f *federation) {
		late := f.a.submit(alice, "--site a --for 1m -- sim scan 1h")
		held := f.a.submit(alice, "--site a --start +5h -- sim scan 1s")
		f.a.do(alice, "hold %s", held)
		f.a.await(alice, late, "FAILED")
		for _, at := range []*site{f.a, f.b} {
			var why struct {
				Answer   string
				Remedies []remedy
			}
			require.NoError(t, at.get(alice, "/sessions/"+late+"/explanation", &why))
			assertNames(t, why.Answer, why.Remedies, "rerun")
			assert.Equal(t, map[string]string{"job": late, "more": "time"}, why.Remedies[0].Values)
			require.NoError(t, at.get(alice, "/sessions/"+held+"/explanation", &why))
			assertNames(t, why.Answer, why.Remedies, "release")
		}
		f.a.do(alice, "cancel %s", held)
	})
}

func TestAProblemNamesItsRemedyAtEveryNode(t *testing.T) {
	simulate(t, 2, func(t *testing.T, f *federation) {
		f.a.do(alice, "cp %s home:table", f.file("table", "1"))
		reader := f.a.submit(alice, "--start +5h --data home:table -- sim scan 1s")
		for _, at := range []*site{f.a, f.b} {
			answer, err := at.api(at.token(alice)).Expect(context.Background(), http.StatusConflict, http.MethodDelete, "/home/table?node=a", nil)
			require.NoError(t, err)
			var refusal struct {
				Detail string
				Remedy remedy
			}
			require.NoError(t, json.Unmarshal(answer, &refusal))
			assertNames(t, refusal.Detail, []remedy{refusal.Remedy}, "force")
			assert.Equal(t, reader, refusal.Remedy.Values["job"])
		}
		f.a.do(alice, "cancel %s", reader)
	})
}

func TestTheRemedyOfAnArrayIsForItsFailedRuns(t *testing.T) {
	simulate(t, 1, func(t *testing.T, f *federation) {
		array := f.a.submit(alice, "--array 1-3%%1 --max-failures 1 --for 1m -- sim scan 1h")
		f.a.await(alice, array, "FAILED")
		var why struct {
			Remedies []remedy
			Chapters []struct{ Reasons []message }
		}
		require.NoError(t, f.a.get(alice, "/sessions/"+array+"/explanation", &why))
		assert.Equal(t, map[string]string{"job": array, "more": "time", "runs": "failed"}, why.Remedies[0].Values)
		var advised []string
		for _, chapter := range why.Chapters {
			for _, m := range chapter.Reasons {
				if strings.Contains(m.Message, "`starling") {
					assertNames(t, m.Message, []remedy{{Kind: m.Values["remedy"], Advice: m.Values["advice"]}}, "rerun")
					advised = append(advised, m.Values["runs"])
				}
			}
		}
		assert.Equal(t, []string{"failed"}, advised)
	})
}

// awaitRemedy waits until a message of a job or of its explanation names a kind of remedy, and checks that message.
func (s *site) awaitRemedy(id, kind string) {
	s.f.t.Helper()
	var found message
	s.f.eventually("the remedy "+kind, func() bool {
		var job struct{ Meta struct{ Messages []message } }
		var why struct{ Chapters []struct{ Reasons []message } }
		require.NoError(s.f.t, s.get(alice, "/sessions/"+id, &job))
		require.NoError(s.f.t, s.get(alice, "/sessions/"+id+"/explanation", &why))
		all := job.Meta.Messages
		for _, chapter := range why.Chapters {
			all = append(all, chapter.Reasons...)
		}
		for _, m := range all {
			if m.Values["remedy"] == kind {
				found = m
			}
		}
		return found.Message != ""
	})
	assertNames(s.f.t, found.Message, []remedy{{Kind: kind, Advice: found.Values["advice"]}}, kind)
}

func TestMessagesNameTheirRemedies(t *testing.T) {
	for kind, provoke := range map[string]func(f *federation) (job string){
		"extend": func(f *federation) string { return f.a.submit(alice, "--for 5m -- sim scan 1h") },
		"download": func(f *federation) string {
			f.a.do(alice, "cp %s home:out/result/inner", f.file("inner", "x")) // a directory is in the way of the file "result"
			return f.a.submit(alice, "--output /output=home:out/ -- sim scan 1s")
		},
		"free-space": func(f *federation) string {
			f.a.useOnly(worker)
			f.a.produce(alice, 780)
			return f.a.submit(alice, "--storage 1 -- sim second 1s writes=300")
		},
	} {
		t.Run(kind, func(t *testing.T) {
			simulate(t, 1, func(t *testing.T, f *federation) {
				job := provoke(f)
				f.a.awaitRemedy(job, kind)
				f.a.try(alice, "cancel %s", job)
			}, smallUploads)
		})
	}
}

func TestExplanationsNameWhatToInspectOrCancel(t *testing.T) {
	simulate(t, 1, func(t *testing.T, f *federation) {
		explained := func(job, kind string) map[string]string {
			var why struct {
				Answer   string
				Remedies []remedy
			}
			require.NoError(t, f.a.get(alice, "/sessions/"+job+"/explanation", &why))
			assertNames(t, why.Answer, why.Remedies, kind)
			return why.Remedies[0].Values
		}
		first := f.a.submit(alice, "--for 1m -- sim scan 1h")
		second := f.a.submit(alice, "--after %s -- sim scan 1s", first)
		require.Equal(t, "FAILED", f.a.awaitFate(alice, second))
		assert.Equal(t, map[string]string{"what": "explanation", "job": first}, explained(second, "inspect"))

		mend := f.plant("bad", inWorkAt(store.StageParent))
		bad := f.a.submit(alice, "--name bad --array 1-2 -- sim bad 1s")
		require.Equal(t, "quarantined", f.a.awaitFate(alice, bad))
		mend()
		assert.Equal(t, map[string]string{"job": bad}, explained(bad, "cancel"))
		f.a.do(alice, "cancel %s", bad)
	})
}
