package flock

import (
	"net/http"
	"strconv"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"starling/accounting"
	"starling/node/config"
)

// threeSites are sites a, b and c. Each has its own currency, its own price, and an operator who is a user elsewhere.
type threeSites struct{ *flock }

var (
	currencies = map[string]accounting.Unit{"a": "EUR", "b": "JPY", "c": "USD"}
	// coreSecond is what each site charges for one, in its currency.
	coreSecond = map[string]accounting.Amount{"a": 1, "b": 300, "c": 5}
)

func operatorOf(n *node) user { return user{name: "operator-" + n.name} }

func newThreeSites(t *testing.T) threeSites {
	return threeSites{newFlock(t, 3, func(_ int, c *config.Config) {
		price := config.Decimal(strconv.Itoa(int(coreSecond[c.Name])))
		c.Tariff = config.Tariff{Currency: string(currencies[c.Name]), Rates: map[string]config.Rate{"core-seconds": {Per: "1", Price: price}}}
		c.Auth.Roles = []config.RoleRule{{Role: "user", User: "*"}, {Role: "operator", User: "operator-" + c.Name}}
	})}
}

// run runs a session at a site, and returns its attempt once all sites have its end.
func (f threeSites) run(u user, at *node) (entry accounting.HistoryEntry) {
	offers := at.ask(u, work{}).from(at.name)
	require.NotEmpty(f.t, offers)
	at.accept(u, offers[0].id())
	f.await(at, u, offers[0].id(), "COMPLETED")
	for _, n := range f.nodes {
		eventually(f.t, "the charge at "+n.name, func() bool {
			var page struct{ History []accounting.HistoryEntry }
			n.get(u, "/history?consistency=strong&session="+offers[0].id(), &page)
			if len(page.History) > 0 {
				entry = page.History[0]
			}
			return entry.Phase.Terminal()
		})
	}
	return entry
}

// onlyBy gives an order as each site's operator, at each node. It must be carried out only for the owner's operator, and for
// the one whom all sites know.
func (f threeSites) onlyBy(owner *node, path string, order func() object, check func(answer)) {
	f.t.Helper()
	for _, at := range f.nodes {
		for _, of := range f.but(owner) {
			a := at.do(operatorOf(of), "POST", path, order())
			assert.Equal(f.t, http.StatusForbidden, a.status, "%s of %s by %s's operator at %s: %s", path, owner.name, of.name, at.name, a.body)
		}
		for _, u := range []user{operatorOf(owner), operator} {
			a := at.do(u, "POST", path, order())
			require.Less(f.t, a.status, 300, "%s of %s by %s at %s: %s", path, owner.name, u.name, at.name, a.body)
			check(a)
		}
	}
}

func grant(owner, amount string, unit accounting.Unit) object {
	return object{
		"owner": owner, "period": "always", "start": "2000-01-01T00:00:00Z", "end": "2200-01-01T00:00:00Z",
		"limit": "hard", "amount": object{"name": "monetary", "amount": amount, "unit": unit}, "reason": "a test",
	}
}

func (f threeSites) order(status int, u user, at *node, path string, order object) answer {
	f.t.Helper()
	var a answer
	eventually(f.t, "an answer to "+path, func() bool { // on a busy machine the record may take longer than a node waits
		a = at.do(u, "POST", path, order)
		return a.status == status || a.status != http.StatusServiceUnavailable
	})
	require.Equal(f.t, status, a.status, "%s by %s at %s: %s", path, u.name, at.name, a.body)
	return a
}

func TestThreeSitesWithTheirOwnOperatorsTariffsAndCurrencies(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		f := newThreeSites(t)
		for _, step := range []struct {
			name string
			do   func()
		}{
			{"promise 17: an attempt is adjusted by its site alone, at its prices", f.adjustments},
			{"promise 17: an allocation is changed by its grantor alone", f.allocations},
			{"promise 4: limits bind at every site", f.limits},
			{"promise 17: two sites name who may grant", f.grantors},
			{"others clean up after a site that is removed", f.removal},
		} {
			t.Log(step.name)
			step.do()
		}
		for _, n := range f.up() {
			var open struct{ Disputes []accounting.Dispute }
			n.get(operator, "/disputes?consistency=strong", &open)
			assert.Empty(t, open.Disputes)
		}
		assert.NotContains(t, f.log.String(), "record refused", "no node sends what the ledger refuses")
	})
}

func (f threeSites) adjustments() {
	for i, site := range f.nodes {
		path := "/history/" + string(f.run(bob, site).HistoryRef)
		billed := func(want *accounting.Amount, step accounting.Amount) func(answer) {
			return func(a answer) {
				var entry accounting.HistoryEntry
				a.into(f.t, &entry)
				*want -= step
				assert.Equal(f.t, []accounting.Quantity{{Name: accounting.Monetary, Amount: *want, Unit: currencies[site.name]}}, entry.Billed())
			}
		}
		want := 20e6 * coreSecond[site.name]
		f.onlyBy(site, path+"/corrections", func() object {
			return object{"resources": list{object{"name": "core-seconds", "amount": 20, "unit": "s"}}, "reason": "a test"}
		}, billed(&want, 0))
		for _, credit := range []string{"/refunds", "/discounts"} {
			f.onlyBy(site, path+credit, func() object { return object{"amounts": list{object{"amount": 1}}, "reason": "a test"} }, billed(&want, 1e6))
		}
		elsewhere := f.nodes[(i+1)%len(f.nodes)]
		f.onlyBy(site, path+"/dispute/answer", func() object {
			f.order(http.StatusOK, bob, elsewhere, path+"/dispute", object{"reason": "it hung"})
			return object{"reason": "it didn't"}
		}, func(answer) {})
	}
}

func (f threeSites) allocations() {
	for _, site := range f.nodes {
		programme := "programme:" + site.name
		f.order(http.StatusCreated, operatorOf(site), site, "/allocations", grant(programme, "100", "EUR"))
		for _, amount := range []string{"1000000", "-1"} {
			f.onlyBy(site, "/allocations", func() object { return grant(programme, amount, "EUR") }, func(a answer) {
				var made struct{ Node string }
				a.into(f.t, &made)
				assert.Equal(f.t, site.name, made.Node)
			})
		}
		proposals := 0
		f.onlyBy(site, "/owners", func() object {
			proposals++
			return object{"owner": "proposal:" + site.name + strconv.Itoa(proposals), "parent": programme}
		}, func(answer) {})
	}
}

func (f threeSites) limits() {
	a, b, c := f.nodes[0], f.nodes[1], f.nodes[2]
	f.order(http.StatusCreated, operatorOf(a), a, "/allocations", grant("user:alice", "400", "EUR"))
	f.order(http.StatusCreated, operatorOf(a), a, "/allocations", grant("user:carol", "0.01", "core-hours"))
	f.settled()
	set := b.ask(alice, work{}) // 300 core-seconds
	assert.NotEmpty(f.t, set.from("a"))
	assert.Empty(f.t, append(set.from("b"), set.from("c")...))
	assert.Contains(f.t, set.said(), "b charges in JPY, and the limit of user:alice is in EUR: there is no exchange rate")
	assert.Empty(f.t, c.ask(carol, work{}).Offers)

	yen := object{"rate": object{"base": "EUR", "quote": "JPY", "price": "600"}}
	f.order(http.StatusForbidden, alice, b, "/federation/approvals", yen)
	f.order(http.StatusAccepted, operatorOf(b), b, "/federation/approvals", yen)
	f.order(http.StatusOK, operatorOf(c), c, "/federation/approvals", yen)
	f.order(http.StatusOK, operator, a, "/federation/approvals", object{"rate": object{"base": "USD", "quote": "EUR", "price": "1"}})
	f.settled()
	set = c.ask(alice, work{})
	assert.Empty(f.t, set.from("c"))
	assert.Contains(f.t, set.said(), "can't pay 1500 EUR")

	entry := f.run(alice, b)
	assert.Equal(f.t, []accounting.Quantity{{Name: accounting.Monetary, Amount: 150e6, Unit: "EUR"}}, entry.Estimate)
	var corrected accounting.HistoryEntry
	f.order(http.StatusCreated, operator, c, "/history/"+string(entry.HistoryRef)+"/corrections",
		object{"resources": list{object{"name": "core-seconds", "amount": 20, "unit": "s"}}, "reason": "a test"}).into(f.t, &corrected)
	assert.Equal(f.t, []accounting.Quantity{{Name: accounting.Monetary, Amount: 10e6, Unit: "EUR"}}, corrected.Billed())
}

func (f threeSites) grantors() {
	a, b, c := f.nodes[0], f.nodes[1], f.nodes[2]
	onlyB := object{"grantors": object{"sites": list{"b"}}}
	f.order(http.StatusAccepted, operatorOf(b), b, "/federation/approvals", onlyB)
	f.order(http.StatusCreated, operatorOf(c), c, "/allocations", grant("user:dora", "1", "EUR"))
	f.order(http.StatusOK, operatorOf(a), a, "/federation/approvals", onlyB)
	users := 0
	f.onlyBy(b, "/allocations", func() object {
		users++
		return grant("user:"+strconv.Itoa(users), "1000000", "EUR")
	}, func(answer) {})
}

func (f threeSites) removal() {
	a, b, c := f.nodes[0], f.nodes[1], f.nodes[2]
	f.order(http.StatusCreated, operator, b, "/allocations", grant("user:erin", "100000", "USD"))
	f.settled()
	entry := f.run(user{name: "erin"}, c)
	entrusted := func() string {
		var list struct{ Budgets []struct{ Entrusted string } }
		a.get(operator, "/budgets?consistency=strong&limited=true&owner=user:erin", &list)
		return list.Budgets[0].Entrusted
	}
	require.NotEqual(f.t, "0", entrusted())
	assert.Equal(f.t, http.StatusConflict, a.do(operatorOf(a), "DELETE", "/federation/nodes/c", nil).status, "it is alive")
	c.down()
	eventually(f.t, "c to be removed", func() bool { return a.do(operator, "DELETE", "/federation/nodes/c", nil).status < 300 })
	eventually(f.t, "its allowance to be returned", func() bool { return entrusted() == "0" })

	path, correction := "/history/"+string(entry.HistoryRef)+"/corrections", object{"resources": list{object{"name": "core-seconds", "amount": 20, "unit": "s"}}, "reason": "a test"}
	f.order(http.StatusConflict, operatorOf(a), a, path, correction) // the first of two sites
	f.order(http.StatusCreated, operatorOf(b), b, path, correction).into(f.t, &entry)
	assert.Equal(f.t, []accounting.Quantity{{Name: accounting.Monetary, Amount: 100e6, Unit: "USD"}}, entry.Billed(), "by the tariff of c")
}

// settled waits until every node has all that was recorded.
func (f threeSites) settled() {
	for _, n := range f.nodes {
		n.get(operator, "/federation/rules?consistency=strong", new(object))
	}
}
