package simulation

import (
	"context"
	"encoding/json"
	"net/http"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

type remedy struct {
	Kind, Advice string
	Values       map[string]string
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
			Chapters []struct {
				Reasons []struct {
					Message string
					Values  map[string]string
				}
			}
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
