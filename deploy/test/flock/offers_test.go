package flock

import (
	"net/http"
	"slices"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

// sites are whose offers an answer has.
func (s offerSet) sites() (sites []string) {
	for _, o := range s.Offers {
		if !slices.Contains(sites, o.site()) {
			sites = append(sites, o.site())
		}
	}
	slices.Sort(sites)
	return sites
}

// Any node answers for all: a question to one of them is answered with live offers of
// several, each with its site, at URLs of the node that was asked; and it is said why
// the others were not asked (promise 9). The same set, from any node, is the same.
func TestANodeAnswersWithOffersOfAll(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		f := newFive(t)
		for i, at := range f.nodes {
			set := at.ask(alice, work{})
			require.Equal(t, "YES", set.Result)
			assert.Equal(t, []string{"a", "b", "c"}, set.sites(), set.said())
			for _, o := range set.Offers {
				assert.Equal(t, f.owner(o.id()).name, o.site())
				assert.Equal(t, at.config.URL+"/sessions/"+o.id(), o.Meta.URL)
			}
			for _, n := range f.nodes {
				if !slices.Contains(set.sites(), n.name) {
					assert.True(t, slices.ContainsFunc(set.Meta.Messages, func(m message) bool { return m.Values["site"] == n.name }), "nothing says why not %s: %s", n.name, set.said())
				}
			}
			var again offerSet
			other := f.nodes[(i+1)%len(f.nodes)]
			other.get(alice, "/offersets/"+set.Meta.UUID, &again)
			assert.Equal(t, set.sites(), again.sites())
			for _, o := range again.Offers {
				assert.Equal(t, "OFFERED", o.Phase)
				assert.Equal(t, other.config.URL+"/sessions/"+o.id(), o.Meta.URL)
			}
		}
	})
}

// What one site can't do, another does: and who has asked need not know.
func TestWhatOneSiteCannotDoAnotherDoes(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		f := newFive(t)
		direct := f.nodes[4].do(alice, "POST", "/direct", work{}.request())
		require.Equal(t, http.StatusSeeOther, direct.status, "%s", direct.body)
		var s session
		direct.into(t, &s)
		assert.NotEqual(t, "e", f.owner(s.id()).name)
		f.await(f.nodes[1], alice, s.id(), "COMPLETED")
	})
}

// When an offer is accepted, at whatever node, its siblings are free again everywhere
// soon: long before they would expire. Every node shows the set as it stands then, also
// one that has offers in it.
func TestSiblingsAreFreeEverywhereSoonAfterAccept(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		f := newFive(t)
		set, ofB, _ := f.offered(work{cores: 8})
		f.nodes[4].accept(alice, ofB.id())
		f.siblingsGo(set, ofB.id())
		f.await(f.nodes[2], alice, ofB.id(), "COMPLETED")
		for _, n := range f.nodes {
			n.idle()
			eventually(t, "the others to be rejected, as "+n.name+" tells", func() bool {
				var now offerSet
				n.get(alice, "/offersets/"+set.Meta.UUID, &now)
				for _, s := range now.Offers {
					if s.id() != ofB.id() && s.Phase != "REJECTED" || s.Phase == "OFFERED" {
						return false
					}
					if slices.ContainsFunc(s.Meta.Messages, func(m message) bool { return m.Kind == "urn:starling:message:stale" }) {
						return false // its node was too slow to be heard
					}
				}
				return len(now.Offers) == len(set.Offers)
			})
		}
	})
}

// idle waits until a node holds nothing any more.
func (n *node) idle() {
	n.t.Helper()
	var left []session
	defer func() {
		for _, s := range left {
			n.t.Logf("left at %s: %s %s, %+v", n.name, s.id(), s.Phase, s.Schedule)
		}
	}()
	eventually(n.t, "nothing to be offered or booked at "+n.name, func() bool {
		left = n.sessions(open...)
		return len(left) == 0
	})
}

// siblingsGo waits until all other offers of a set are rejected.
func (f *flock) siblingsGo(set offerSet, but string) {
	f.t.Helper()
	for _, o := range set.Offers {
		if o.id() != but {
			eventually(f.t, "sibling "+o.id()+" of "+o.site()+" to be rejected", func() bool {
				phase := f.owner(o.id()).phase(alice, o.id())
				require.NotEqual(f.t, "EXPIRED", phase)
				return phase == "REJECTED"
			})
		}
	}
}
