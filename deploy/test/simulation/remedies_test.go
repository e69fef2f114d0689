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
	assert.NotRegexp(t, "`starling| --[a-z]", sentence)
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
