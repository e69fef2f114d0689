package node

import (
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"starling/api/auth/exchange"
	"starling/api/despatch"
	"starling/api/ivoa"
)

// An executor that runs programs as their users at a service gets a token of each for there, and
// no work of those who have none.
func TestProgramsRunAsTheirUsersWithTokens(t *testing.T) {
	inTime(t, func(t *testing.T) {
		w, issuer := tokened(t)
		w.lendTokens(append(testKinds[:len(testKinds):len(testKinds)], despatch.KindRunToken(stormURL+"/skaha/session")))
		set := w.ask(alice, request(1))
		require.Equal(t, ivoa.No, set.Result)
		assert.Contains(t, set.Meta.Messages[len(set.Meta.Messages)-1].Text,
			"runs programs at "+stormURL+"/skaha/session under each user's own identity, which needs a token; you sent none; log in at issuer "+iamURL)

		w.accepted(withToken(alice), request(1))
		assert.Equal(t, []exchange.Want{{Audience: "storm", Scope: []string{"storage.read:/skaha/session"}, Offline: true}}, issuer.wants)
		d := w.takeWork()
		run := d.Sequence[len(d.Sequence)-3].Run
		require.NotNil(t, run)
		require.NotNil(t, run.Authorization)
		assert.Equal(t, "access-renewed-1", run.Authorization.Token.Reveal())
		_, err := w.complete(d, completion(d, despatch.Completed))
		require.NoError(t, err)

		w.lendTokens(testKinds) // one that runs programs itself
		w.accepted(withToken(alice), request(1))
		w.accepted(alice, request(1))
		assert.Len(t, issuer.wants, 1, "it wants none")
		assert.Nil(t, w.takeWork().Sequence[0].Run.Authorization)
	})
}

// Promise 8: whoever may register executors gets no tokens of users by saying that it wants some.
func TestPromise8ExecutorsGetTokensOnlyForWhatTheSiteSays(t *testing.T) {
	inTime(t, func(t *testing.T) {
		w, _ := tokened(t)
		wants := func(service string) error {
			_, _, err := w.Dispatch.Register(t.Context(), robot, despatch.Registration{Name: "r", Kinds: append(testKinds[:len(testKinds):len(testKinds)], despatch.KindRunToken(service))})
			return err
		}
		assert.ErrorContains(t, wants(stormURL+"/home"), "this site doesn't give executors its users' tokens for "+stormURL+"/home; its operator can allow it with dataTokens[].programs")
		assert.ErrorContains(t, wants("https://other.example.org"), "doesn't give executors its users' tokens")
		assert.NoError(t, wants(platformURL+"/session"))
	})
}
