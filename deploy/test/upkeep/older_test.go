//go:build long

package upkeep

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

const (
	release01 = "363c0b1"
	release04 = "6cc69aad"
	release05 = "6c0464e4"
	release06 = "b27d0271"
)

func TestAnOlderFederationIsLookedAfterWhileItIsUsed(t *testing.T) {
	t.Parallel()
	lookAfter(t, release01)
}

func TestPromise13AnOlderReleaseIsUpgraded(t *testing.T) {
	for _, release := range []string{release04, release05} {
		t.Run(release, func(t *testing.T) {
			t.Parallel()
			upgraded(t, release)
		})
	}
}

func TestPromise13AnOlderReleaseIsUpgradedAndCannotGoBack(t *testing.T) {
	t.Parallel()
	f := upgraded(t, release06)
	a := f.Nodes[0] // it has that job on record, and so the order to finalise
	require.NoError(t, a.Stop(patience))
	a.Program = f.released
	require.NoError(t, a.Start())
	f.eventually(t, "the release to refuse the data", func() bool { return strings.Contains(a.Said(), `its format is "5"`) })
	a.Kill()
	a.Program = f.program
	require.NoError(t, a.Start())
	f.together(t)
}

func TestPromise29AJobKeepsItsTermsThroughAnOlderRelease(t *testing.T) {
	t.Parallel()
	keepsItsTerms(t, release06)
}
