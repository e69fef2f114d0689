package node

import (
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"starling/api/auth/exchange"
	"starling/api/ivoa"
)

func readingIn(delay time.Duration, window string) *ivoa.ExecutionRequest {
	r := reading(fitsURL)
	r.Schedule.Requested.Start = ivoa.FormatInstant(time.Now().Add(delay)) + "/" + window
	return r
}

func TestPromise21AnIdleRefreshTokenIsRenewedDespiteAnOutage(t *testing.T) {
	inTime(t, func(t *testing.T) {
		w, issuer := tokened(t)
		issuer.idle, issuer.loginEnd = 30*time.Minute, time.Now().Add(10*time.Hour)
		w.accepted(withToken(alice), readingIn(2*time.Hour, "PT1H"))
		issuer.fail(exchange.ErrUnavailable)
		time.Sleep(25 * time.Minute)
		issuer.fail(nil)
		time.Sleep(95*time.Minute + time.Second)
		d := w.takeWork()
		assert.NotNil(t, d.Sequence[0].Stage.Authorization)
		assert.Less(t, issuer.renewals, 10)
	})
}

func TestPromise21AJobIsToldOfTheEndOfItsLogin(t *testing.T) {
	inTime(t, func(t *testing.T) {
		w, issuer := tokened(t)
		issuer.idle, issuer.loginEnd = 30*time.Minute, time.Now().Add(time.Hour)
		s := w.accepted(withToken(alice), readingIn(2*time.Hour, "PT1H"))
		assert.Contains(t, strings.Join(allSaid(s), "\n"), "may last longer than your login")
		time.Sleep(90 * time.Minute)
		assert.Equal(t, 1, strings.Count(strings.Join(allSaid(w.session(s)), "\n"), "can't be renewed any more"))
		assert.Less(t, issuer.renewals, 20)
	})
}

func TestPromise26AShortOutageOfTheIssuerCostsNoBookedStart(t *testing.T) {
	inTime(t, func(t *testing.T) {
		w, issuer := tokened(t)
		s := w.accepted(withToken(alice), readingIn(time.Minute, "PT40S"))
		issuer.fail(exchange.ErrUnavailable)
		time.Sleep(50 * time.Second)
		d, _, err := w.Dispatch.Despatch(t.Context(), builtIn, w.executor, 20*time.Second)
		require.NoError(t, err)
		require.Nil(t, d)
		require.Equal(t, ivoa.SessionWaiting, w.session(s).Phase, allSaid(w.session(s)))
		issuer.fail(nil)
		d, _, err = w.Dispatch.Despatch(t.Context(), builtIn, w.executor, time.Minute)
		require.NoError(t, err)
		assert.NotNil(t, d, allSaid(w.session(s)))
	})
}

func TestPromise21RenewalOutlastsAWrongSecret(t *testing.T) {
	inTime(t, func(t *testing.T) {
		w, issuer := tokened(t)
		issuer.idle, issuer.loginEnd = 30*time.Minute, time.Now().Add(10*time.Hour)
		w.accepted(withToken(alice), readingIn(time.Hour, "PT1H"))
		issuer.fail(&exchange.Refusal{Code: "unauthorized_client", OfRefresh: true})
		time.Sleep(20 * time.Minute)
		issuer.fail(nil)
		time.Sleep(40*time.Minute + time.Second)
		assert.NotNil(t, w.takeWork().Sequence[0].Stage.Authorization)
	})
}
