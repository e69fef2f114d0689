package simulation

import (
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
)

func TestPromise21ARefreshTokenIsRenewedWhileItsArrayIsHeld(t *testing.T) {
	simulate(t, 2, func(t *testing.T, f *federation) {
		array := f.a.submit(alice, "--site b --array 1-2%%1 --for 5m -- sim fit 30s")
		f.awaitStart("fit")
		f.a.do(alice, "hold %s", array)
		time.Sleep(20 * time.Minute)
		f.a.kill()
		f.a.start()
		time.Sleep(30 * time.Minute)
		f.a.do(alice, "release %s", array)
		f.a.await(alice, array, "COMPLETED")
		assert.Equal(t, []string{"b", "b"}, f.sitesOf("fit"))
	}, withKeycloak)
}

func TestPromise21WorkThatMayOutliveItsLoginIsToldAtTheAsk(t *testing.T) {
	simulate(t, 2, func(t *testing.T, f *federation) {
		const warning = "may last longer than your login"
		assert.NotContains(t, oneLine(f.a.try(alice, "run --detach --site b --array 1-2%%1 --for 5m -- sim short 1s").err), warning)
		assert.Contains(t, oneLine(f.a.try(alice, "run --detach --site b --array 1-200%%1 --for 5m -- sim long 1s").err), warning)
	}, withKeycloak)
}

func TestPromise9KeycloaksRefusalComesWithItsCure(t *testing.T) {
	simulate(t, 2, func(t *testing.T, f *federation) {
		f.noRefresh.Store(true)
		said := oneLine(f.a.try(alice, "run --detach --site b --array 1-2 -- sim never 1s").text())
		assert.Regexp(t, issuerURL+".*a new session is needed.*without the scope offline_access", said)
	}, withKeycloak)
}

func TestPeopleSeeNamesBesideIDs(t *testing.T) {
	simulate(t, 2, func(t *testing.T, f *federation) {
		array := f.a.submit(alice, "--site a --array 1-2 -- sim fit 1s")
		f.a.await(alice, array, "COMPLETED")
		for _, command := range []string{"whoami", "explain " + array + "_1", "statement --owner user:alice"} {
			assert.Contains(t, f.a.do(alice, "%s", command), "ALICE", command)
		}
		assert.Contains(t, f.a.do(operator, "jobs %s", array), "ALICE (alice)")
	}, withKeycloak)
}

func TestPromise9APeerIsNotBlamedForTheTimeThatItsTokenTakes(t *testing.T) {
	simulate(t, 3, func(_ *testing.T, f *federation) {
		f.issuerSlow.Store(true)
		f.a.await(alice, f.a.submit(alice, "--site b,c --array 1-2 -- sim fit 1s"), "COMPLETED")
	}, withKeycloak)
}

func TestPromise21AJobThatHasWaitedKeepsRenewingItsTokens(t *testing.T) {
	simulate(t, 2, func(t *testing.T, f *federation) {
		first := f.a.submit(alice, "--site a -- sim first 10s")
		f.a.submit(alice, "--site a --after %s -- sim second 30m", first)
		f.awaitStart("second")
		f.issuerDown.Store(true)
		time.Sleep(16 * time.Minute)
		assert.NotZero(t, f.unansweredRefreshes.Load())
	}, withKeycloak)
}

func TestAChangedJobKeepsTheWarningAboutItsLogin(t *testing.T) {
	simulate(t, 2, func(t *testing.T, f *federation) {
		f.a.occupy(3 * time.Minute)
		first := f.a.submit(alice, "--site b -- sim first 10s")
		id := f.a.submit(alice, "--site a --after %s --for 20h -- sim second 1s", first)
		time.Sleep(time.Minute)
		const warning = "may last longer than your login"
		assert.Contains(t, f.a.do(alice, "jobs %s -o json", id), warning)
		f.a.do(alice, "change %s --memory 2", id)
		f.awaitStart("second")
		assert.Contains(t, f.a.do(alice, "jobs %s -o json", id), warning)
	}, withKeycloak)
}
