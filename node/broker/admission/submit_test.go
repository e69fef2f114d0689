package admission

import (
	"testing"

	"github.com/stretchr/testify/assert"

	"starling/federation/identity"
	"starling/node/broker/offers"
	"starling/node/store"
	"starling/node/verdict"
)

func TestWhichJobsAreAcceptedAlthoughNoSiteWouldStartThemNow(t *testing.T) {
	other := identity.UUID{1}
	onlyQuota := func(cause verdict.Cause) bool { return cause == verdict.Quota }
	for name, c := range map[string]struct {
		draft    draft
		waitsFor func(verdict.Cause) bool
	}{
		"an array":            {draft{session: &store.Session{Array: &store.Array{}}}, func(verdict.Cause) bool { return false }},
		"a job after another": {draft{session: &store.Session{Array: &store.Array{}}, unfinished: []identity.JobID{{Session: other}}}, onlyQuota},
		"runs after others":   {draft{session: &store.Session{Array: &store.Array{AfterEach: []identity.UUID{other}}}}, onlyQuota},
		"a held job":          {draft{session: &store.Session{Array: &store.Array{}, Carried: store.Carried{Held: true}}}, onlyQuota},
		"a step": {
			draft{session: &store.Session{Array: &store.Array{}, Carried: store.Carried{Part: store.Part{During: other}}}},
			func(cause verdict.Cause) bool { return cause != verdict.Unfit && cause != verdict.Invalid },
		},
	} {
		for _, cause := range append(verdict.WaitingCauses(), verdict.Invalid) {
			assert.Equal(t, c.waitsFor(cause), c.draft.mayWait(&offers.Inquiry{}, verdict.Because(cause, "")), "%s, %s", name, cause)
		}
	}
}

func TestAJobIsDeferredOnlyIfItCanGetToASiteThatWouldRunIt(t *testing.T) {
	movable, fixed := store.Custody{Kept: true}, store.Custody{Kept: true, Fixed: "it needs a token"}
	here, elsewhere := &store.OfferSet{Offers: []identity.UUID{{1}}}, &store.OfferSet{Elsewhere: []store.Foreign{{}}}
	for name, c := range map[string]struct {
		custody store.Custody
		own     []*store.Session
		tried   *store.OfferSet
		here    verdict.Cause
		want    bool
	}{
		"an offer here":                      {fixed, []*store.Session{{}}, here, "", true},
		"an offer of a peer":                 {movable, nil, elsewhere, verdict.Unfit, true},
		"a peer's offer, but it is fixed":    {fixed, nil, elsewhere, verdict.Unfit, false},
		"an offer of another make":           {movable, []*store.Session{{Remote: &store.Remote{}}}, here, verdict.Unfit, false},
		"an obstacle here":                   {fixed, nil, &store.OfferSet{}, verdict.Quota, true},
		"an obstacle at a peer":              {movable, nil, &store.OfferSet{}, verdict.Unfit, true},
		"a peer's obstacle, but it is fixed": {fixed, nil, &store.OfferSet{}, verdict.Unfit, false},
	} {
		q := &offers.Inquiry{Here: verdict.Because(c.here, "")}
		assert.Equal(t, c.want, canReach(&store.Session{Carried: store.Carried{Custody: c.custody}}, q, c.own, c.tried), name)
	}
}
