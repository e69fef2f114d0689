package documents

import (
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"starling/accounting"
	"starling/api/ivoa"
	"starling/api/submit"
	"starling/federation/identity"
	"starling/node/store"
)

func TestPromise8AColleagueSeesNoSecretOfAnyKindOfJob(t *testing.T) {
	const signed = "https://ada:SECRET@example.org/a.fits?X-Amz-Signature=SECRET"
	env := func() map[string]string { return map[string]string{"TOKEN": "SECRET"} }
	for _, executable := range []ivoa.Executable{
		&ivoa.Process{Command: []string{"sh", "-c", "curl -O '" + signed + "' && fit"}, Environment: env()},
		&ivoa.JupyterNotebook{Location: signed, Environment: env()},
		&ivoa.Task{
			Steps:   []ivoa.Executable{&ivoa.DockerContainer{Environment: env()}},
			Results: []ivoa.TaskResult{{Location: signed}}, Labels: map[string]string{"from": signed}, Origin: ivoa.Raw(`"SECRET"`),
		},
		&ivoa.Workflow{URL: signed, Parameters: ivoa.Raw(`{"key":"SECRET"}`), ParametersText: "key: SECRET", EngineParameters: env()},
	} {
		s := &store.Session{
			Owners: accounting.Owners{User: accounting.Party{ID: "ada"}, Proposal: accounting.Party{ID: "P-7"}}, Options: submit.Options{Shared: true}, Phase: ivoa.SessionRunning,
			Summary: signed, Messages: []ivoa.Message{{Text: "can't fetch " + signed, Values: map[string]string{"url": signed}}},
			Attempt: store.Attempt{Ref: identity.UUID{1}}, Connectors: []store.Connector{{}},
		}
		s.Connectors[0].URL = "https://example.org/desktop/SECRET"
		request := &ivoa.ExecutionRequest{Components: ivoa.Components{Executable: executable, Data: []ivoa.DataResource{&ivoa.SimpleDataResource{Location: signed}}}}
		shown := func(user string) string {
			view := ViewSession(s, ivoa.Clone(request))
			TellUser(view, s, identity.Caller{User: user})
			text, err := ivoa.Encode(ivoa.JSON, &ivoa.SessionList{Sessions: []*ivoa.Session{view, ViewWholeRow(s, request, identity.Caller{User: user})}})
			require.NoError(t, err)
			return string(text)
		}
		assert.NotContains(t, shown("bob"), "SECRET")
		assert.Contains(t, shown("bob"), "example.org/a.fits?"+ivoa.Hidden)
		assert.NotContains(t, shown("ada"), ivoa.Hidden)
	}
}

func TestTheQueryOfAnIdentifierIsNoSecret(t *testing.T) {
	assert.Equal(t, "ivo://ska.example/obs?17", RedactURLs("ivo://ska.example/obs?17"))
}
