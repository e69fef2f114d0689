package simulation

import (
	"encoding/json"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"starling/api/wire"
	"starling/node/config"
)

func TestHealthBeginsWithASiteThatIsDown(t *testing.T) {
	simulate(t, 3, func(t *testing.T, f *federation) {
		f.awaitVoters(3)
		assert.NotContains(t, f.a.warnings(), "down")
		f.c.kill()
		f.eventually("a knows of it", func() bool {
			return strings.HasPrefix(f.a.warnings(), "site c is down. If one more voting site is lost")
		})
		var ready struct {
			Answer string
			Ready  bool
		}
		require.NoError(t, f.a.get(operator, "/readyz", &ready))
		assert.True(t, ready.Ready)
		assert.Regexp(t, `^Site c is down\..*Node a is healthy`, ready.Answer)
		assert.Contains(t, f.a.do(alice, "nodes -o json"), `"outage": "Site c is down.`)
		f.b.kill()
		f.eventually("a knows of both", func() bool { return strings.Contains(f.a.warnings(), "sites b, c are down. With only 1 of 3") })
	})
}

func TestDisksSaysWhoFillsThem(t *testing.T) {
	simulate(t, 1, func(t *testing.T, f *federation) {
		f.a.produce(alice, 300)
		f.a.do(bob, "cp %s home:", f.file("cube", strings.Repeat("x", 5000)))
		f.a.do(bob, "run --data %s -- sim fit 1s", f.file("table", strings.Repeat("y", 700)))
		f.awaitSameRecord()
		var use wire.DiskUse
		require.NoError(t, f.a.get(operator, "/disks", &use))
		require.Len(t, use.Owners, 2)
		assert.Contains(t, use.Owners[0].Owner, "alice")
		assert.InDelta(t, 300<<10, use.Owners[0].Results, 2000)
		assert.InDelta(t, 5000, use.Owners[1].Home, 1)
		assert.InDelta(t, 700, use.Owners[1].Uploads, 1)
		assert.Regexp(t, `(?s)alice.*bob`, f.a.do(operator, "disks"))
		assert.Equal(t, 1, f.a.try(bob, "disks").status, "promise 8")
	})
}

func TestABlockedUserCanDoNothingAtThatSite(t *testing.T) {
	simulate(t, 3, func(t *testing.T, f *federation) {
		id := f.a.submit(bob, "--site a -- sim fit 50m")
		f.awaitStart("fit")
		var who struct{ User string }
		require.NoError(t, json.Unmarshal([]byte(f.a.do(bob, "whoami -o json")), &who))
		f.a.reconfigure(func(c *config.Config) { c.Auth.Blocked = []config.BlockedUser{{User: who.User, Reason: "mining"}} })
		file := f.file("cube", "x")
		for line, at := range map[string]*site{
			"run --site b -- sim other 1s": f.a, "cp " + file + " home:": f.a, "cp " + file + " home@a:": f.b, "run --site a -- sim other 1s": f.b,
		} {
			refused := at.try(bob, "%s", line)
			assert.Equal(t, 1, refused.status, line)
			assert.Contains(t, oneLine(refused.text()), "blocked you: mining", line)
			assert.NotContains(t, refused.text(), "trace", line)
		}
		f.b.do(bob, "run --site b -- sim elsewhere 1s")
		f.a.do(alice, "run --site a -- sim hers 1s")
		f.a.do(operator, "cancel --user %s --reason mining", who.User)
		f.a.await(operator, id, "CANCELLED")
	})
}

func TestCarbonThatATariffOmitsIsUnknown(t *testing.T) {
	simulate(t, 3, func(t *testing.T, f *federation) {
		f.a.reconfigure(func(c *config.Config) {
			c.Tariff.Rates = map[string]config.Rate{"core-seconds": {Per: "3600", Price: "0.001"}}
		})
		for _, at := range []*site{f.a, f.b} {
			table := at.do(alice, "offers --estimate --placement greenest --for 1h -- true")
			assert.Regexp(t, `(?m)^3 +a .*unknown +unknown`, table)
			assert.Equal(t, 2, strings.Count(table, "unknown"))
		}
		id := f.a.submit(alice, "--site a -- sim fit 1m")
		f.a.do(alice, "extend %s 1h", id)
		assert.NotContains(t, f.a.do(alice, "jobs %s -o json", id), "cost:carbon")
	})
}

func TestOnlyASiteThatCanInstallPackagesGetsAJobWithRequirements(t *testing.T) {
	simulate(t, 3, func(t *testing.T, f *federation) {
		requirements := f.file("requirements.txt", "astropy")
		refusal := oneLine(f.a.try(alice, "run --site a,c --requirements %s -- sim fit 1s", requirements).text())
		assert.Contains(t, refusal, "a can't install Python packages: that is turned off")
		assert.Contains(t, refusal, "c: it can't install Python packages")
		f.b.useOnly(worker)
		first := f.a.submit(alice, "--requirements %s --array 1-3 -- sim fit 1s", requirements)
		f.c.await(alice, f.c.submit(alice, "--requirements %s --after %s -- sim fit 1s", requirements, first), "COMPLETED")
		assert.Len(t, f.starts("fit"), 4)
		assert.EqualValues(t, 1, f.b.installations.Load())
		f.a.do(bob, "run --requirements %s -- sim his 1s", requirements)
		assert.EqualValues(t, 2, f.b.installations.Load(), "promise 8")
	}, func(c *config.Config) {
		if c.Name != "b" {
			c.Executor.Python.Space = 0
		}
	})
}

func TestPromise13ARuleReadsZeroForEnergyThatATariffOmits(t *testing.T) {
	simulate(t, 1, func(t *testing.T, f *federation) {
		setRate := func(rate config.Rate) {
			f.a.reconfigure(func(c *config.Config) {
				c.Tariff.Rates = map[string]config.Rate{"core-seconds": rate}
				c.Policy.Rules = []config.PolicyRule{{Name: "green", When: `offer.price["energy"] + offer.price.carbon > 100.0`, Then: "deny"}}
			})
		}
		setRate(config.Rate{Per: "3600", Price: "0.001"})
		f.a.do(alice, "policy check -- sim fit 1s")
		f.a.do(alice, "run --array 1-2 -- sim fit 1s")
		later := f.a.submit(alice, "--start now+10m -- sim later 1s")
		assert.NotContains(t, f.a.do(alice, "jobs %s -o json", later), "cost:energy")

		setRate(config.Rate{Per: "3600", Price: "0.001", Energy: "0.01", Carbon: "0.01"})
		f.a.do(alice, "wait %s", later) // it keeps its tariff
	})
}
