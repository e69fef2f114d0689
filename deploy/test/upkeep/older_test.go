//go:build long

package upkeep

import (
	"testing"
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
	cannotGoBack(t, release06)
}

func TestPromise29AJobKeepsItsTermsThroughAnOlderRelease(t *testing.T) {
	t.Parallel()
	keepsItsTerms(t, release06)
}
