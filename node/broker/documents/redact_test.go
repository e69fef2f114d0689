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
			Results: []ivoa.TaskResult{{Location: ivoa.ParseLocation(signed)}}, Labels: map[string]string{"from": signed}, Origin: ivoa.Raw(`"SECRET"`),
		},
		&ivoa.Workflow{URL: ivoa.ParseLocation(signed), Parameters: ivoa.Raw(`{"key":"SECRET"}`), ParametersText: "key: SECRET", EngineParameters: env()},
	} {
		s := &store.Session{
			Owners: accounting.Owners{User: accounting.Party{ID: "ada"}, Proposal: accounting.Party{ID: "P-7"}}, Carried: store.Carried{Options: submit.Options{Shared: true}}, Phase: ivoa.SessionRunning,
			Summary: signed, Messages: []ivoa.Message{{Text: "can't fetch " + signed, Values: map[string]string{"url": signed}}},
			Attempt: store.Attempt{Ref: identity.UUID{1}}, Connectors: []store.Connector{{}},
		}
		s.Connectors[0].URL = "https://example.org/desktop/SECRET"
		request := &ivoa.ExecutionRequest{Components: ivoa.Components{Executable: executable, Data: []ivoa.DataResource{&ivoa.SimpleDataResource{Location: ivoa.ParseLocation(signed)}}}}
		shown := func(user string) string {
			view := ViewSession(s, ivoa.Clone(request))
			TellUser(view, s, identity.Caller{User: user})
			text, err := ivoa.Encode(ivoa.JSON, &ivoa.SessionList{Sessions: []*ivoa.Session{view, ViewWholeRow(s, request, identity.Caller{User: user}, true)}})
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

func TestPromise8NoCharacterOfAURLRevealsItsSignature(t *testing.T) {
	for _, signed := range []string{
		"https://h/my cube.fits?authz=SECRET",
		"https://h/it's a \"cube\"\t<1>.fits?authz=SECRET#sha256=00",
		`https://h/cube.fits?disposition=attachment; filename="a b"&sig=SECRET`,
		"https://h/get?from=https://other/a b&sig=SECRET",
		"s3+https://h/my cube.fits?SECRET",
	} {
		req := &ivoa.ExecutionRequest{Components: ivoa.Components{
			Executable: &ivoa.Task{
				Steps:   []ivoa.Executable{&ivoa.Process{Command: []string{"curl", signed}}},
				Results: []ivoa.TaskResult{{Location: ivoa.ParseLocation(signed)}},
			},
			Data: []ivoa.DataResource{&ivoa.SimpleDataResource{Location: ivoa.ParseLocation(signed)}},
		}}
		message := RedactRequest(req).Text("can't fetch " + signed + " today")
		shown, err := ivoa.Encode(ivoa.JSON, req)
		require.NoError(t, err)
		assert.NotContains(t, string(shown), "SECRET")
		assert.NotContains(t, message, "SECRET")
		assert.Contains(t, message, " today")
	}
}

func TestOnlyTheCredentialsOfAScriptsURLsAreHidden(t *testing.T) {
	for script, want := range map[string]string{
		"curl -O 'https://h/my cube.fits?authz=S' && fit":   "curl -O 'https://h/my cube.fits?(hidden)' && fit",
		"curl https://h/a 'https://h/b c?x=d e&sig=S'; ls":  "curl https://h/a 'https://h/b c?(hidden)'; ls",
		`wget "https://ada:S@h/a?S" https://h/b?S`:          `wget "https://(hidden)@h/a?(hidden)" https://h/b?(hidden)`,
		`curl "https://h/tap?sig=S" -d "LANG=ADQL&QUERY=x"`: `curl "https://h/tap?(hidden)" -d "LANG=ADQL&QUERY=x"`,
		`wget "https://h/a?sig=S"&&N=4 ./fit`:               `wget "https://h/a?(hidden)"&&N=4 ./fit`,
		`wget 'https://h/a?authz=Bearer S'; ls`:             `wget 'https://h/a?(hidden)'; ls`,
		`wget "https://h/a?f=\"a\" b&sig=S" -q`:             `wget "https://h/a?(hidden)" -q`,
		`get("https://h/a?n=" + n + "&sig=S")`:              `get("https://h/a?(hidden)")`,
		`wget "https://h/a?n=$(tr -d " " <n)&sig=S" -q`:     `wget "https://h/a?(hidden)" -q`,
		`wget "https://h/a?n=$(date)&sig=a S" -q`:           `wget "https://h/a?(hidden)" -q`,
		`all="https://h/a?S https://h/b?S"`:                 `all="https://h/a?(hidden) https://h/b?(hidden)"`,
		"ivo://x?https://h/a?S":                             "ivo://x?https://h/a?(hidden)",
		"https://proxy/https://h/a b?sig=S":                 "https://proxy/https://h/a b?(hidden)",
		"wget https://h/a && ls ?.fits":                     "wget https://h/a && ls ?.fits",
	} {
		assert.Equal(t, want, RedactURLs(script))
	}
}

func TestPromise8StaffSeeNoSignatureWithWhichResultsAreSent(t *testing.T) {
	target := &ivoa.SimpleDataResource{Location: ivoa.ParseLocation("https://example.org/out/?signature=SECRET#name=a")}
	target.Storage = "results"
	compute := &ivoa.SimpleComputeResource{}
	compute.Volumes = []ivoa.VolumeMount{&ivoa.SimpleVolumeMount{Resource: "results", Mode: ivoa.WriteOnly}}
	view := &ivoa.Session{Components: ivoa.Components{Compute: compute, Data: []ivoa.DataResource{target}}}
	view.NeedMeta()
	TellUser(view, &store.Session{Owners: accounting.Owners{User: accounting.Party{ID: "ada"}}}, identity.Caller{User: "olga", Roles: []identity.Role{identity.RoleOperator}})
	assert.Equal(t, "https://example.org/out/#name=a", target.Location.Unredacted())
}
