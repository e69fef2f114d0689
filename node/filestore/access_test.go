package filestore

import (
	"testing"

	"github.com/stretchr/testify/assert"

	"starling/api/ivoa"
	"starling/federation/identity"
	"starling/node/config"
)

// An operator may charge any proposal, and so may a peer claim that a user does.
func TestPromise8WhoOnlyChargesAProposalGetsNoneOfItsStores(t *testing.T) {
	svc := newService(t, config.Store{Name: "survey", Directory: t.TempDir(), Serves: config.StoreServes{Proposals: []string{"P-7"}}})
	for own, member := range map[string]bool{"P-7": true, "P-6": false} {
		caller := identity.Caller{User: "olga", Proposals: []string{own}}
		caller.Charge("P-7")
		for _, name := range []string{"survey", ivoa.StoreProposal} {
			_, err := svc.Open(caller, ivoa.Stored{Node: "jodrell", Store: name}, ToRead)
			assert.Equal(t, member, err == nil, "%s, for a member of %s: %v", name, own, err)
		}
	}
}

func TestAStoresGroupMayBeWrittenWithALeadingSlash(t *testing.T) {
	svc := newService(t, config.Store{Name: "survey", Directory: t.TempDir(), Serves: config.StoreServes{Groups: []string{"/pulsars"}}})
	at := ivoa.Stored{Node: "jodrell", Store: "survey"}
	_, err := svc.Open(bob, at, ToRead)
	assert.NoError(t, err)
	_, err = svc.Open(alice, at, ToRead)
	assert.Error(t, err)
}
