package simulation

import (
	"cmp"
	"flag"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"starling/accounting"
	"starling/node/config"
)

var (
	firstSeed = flag.Uint64("seed", 1, "the seed of the first random federation")
	runs      = flag.Uint64("runs", 2, "how many random federations to run")
)

const (
	// releasedLog is the version of the last release's log, from which sites upgrade next. They have upgraded to it from previousLog.
	releasedLog = 9
	previousLog = releasedLog - 1
	// busyTime is how long users work and faults come.
	busyTime = 6 * time.Minute
	// drainTimeout is how long the jobs may take to end after that.
	drainTimeout = 30 * time.Minute
)

// Promise 18, with 1 to 8, 10, 16 and 29: whatever users and operators do, and whatever fails, the model holds.
func TestRandomFederations(t *testing.T) {
	for seed := *firstSeed; seed < *firstSeed+*runs; seed++ {
		t.Run(fmt.Sprintf("seed=%d", seed), func(t *testing.T) {
			d := newDice(seed)
			latency := pick(d, 2*time.Millisecond, 2*time.Millisecond, 25*time.Millisecond, 175*time.Millisecond)
			version := pick(d, olderLog, previousLog, releasedLog, accounting.Version)
			logins := newDice(^seed) // of their own, so that a seed keeps its other choices
			lifetime, exchange := pick(logins, 0, shortLifetime, shortLifetime), logins.chance(0.25)
			quota := pick(newDice(seed<<1), 0, 0, 0, 2, 3)
			blocking := newDice(seed << 3)
			blocks := blocking.chance(0.5)
			managed := newDice(seed<<5).chance(0.5) && version >= releasedLog
			withTariff := pick(newDice(seed<<4), withCorePrice, withDearMinutes)
			simulateWithLog(t, version, pick(d, 3, 3, 3, 4, 5), func(_ *testing.T, f *federation) {
				f.lifetime = lifetime
				sc := newScenario(f, d, latency)
				sc.quota = quota
				if blocks {
					sc.blocked = sc.block(blocking, version >= accounting.StatesSince)
				}
				if managed {
					sc.manage()
				}
				sc.play()
			}, withEngine, withManagers, withTariff, withUnequalPrices, func(c *config.Config) {
				c.Name += "src" // a message that names the site a can't be told from others
				if logins.chance(0.5) {
					withShared(c)
				}
				if c.Name != "asrc" { // as init writes it
					c.Results.SmallAtOnce = 96
				}
				if c.Name == "bsrc" && newDice(seed<<6).chance(0.5) {
					withLoginsForAll(c)
				}
				if quota > 0 {
					withQuota(config.Quota{Name: bob.User, Sessions: new(int64(quota))})(c)
				}
				if blocks {
					withLongLapse(c)
				}
				if exchange {
					pick(newDice(seed<<2), withExchange, withKeycloak)(c)
				}
				if latency > 25*time.Millisecond {
					c.Federation.Network = "wan"
				} else {
					withLANTiming(c)
				}
			})
		})
	}
}

// scenario is one random run.
type scenario struct {
	*federation
	dice
	timeline
	verdicts
	noticeTime time.Duration       // until all nodes know that a site is unreachable
	allocation string              // Carol's core-hours
	managed    bool                // see mona
	quota      int                 // of Bob's jobs at each site; 0: none
	blocked    *job                // nil: none
	stopped    bool                // its owner's grant is stopped, and not too small
	bugs       int                 // see meetBug
	kept       map[string][]string // see keepers
	users      []*astronomer
	backups    map[*site]string
	archived   []attempt // the history as it was before a period was closed
}

// newScenario leaves out some features and faults, so that the others meet more often.
func newScenario(f *federation, d dice, latency time.Duration) *scenario {
	sc := &scenario{
		federation: f, dice: d, noticeTime: 15 * time.Second, allocation: pick(d, scarce, "100"),
		timeline: timeline{recovery: recoveryTime / 2}, backups: map[*site]string{}, kept: map[string][]string{}, verdicts: verdicts{tallies: map[string]tally{}},
	}
	if f.a.config.Federation.Network == "wan" {
		sc.noticeTime, sc.recovery = 45*time.Second, recoveryTime
	}
	f.latency = latency
	f.mendLinks()
	f.note("a round trip takes %s, a token lasts %s, auth.delegation is %s", f.trips(1), cmp.Or(f.lifetime, longLifetime), f.a.config.Auth.Delegation)
	f.alias(f.path("")+"/", "")
	options, actions := some(d, 0.7, jobOptions()), append(some(d, 0.7, userActions()), slices.Repeat([]userAction{(*astronomer).submit}, 6)...)
	options = append(options, jobOption{0.3, false, (*astronomer).withCostLimit}) // in every run, and after the size
	pace := pick(d, 10*time.Second, 20*time.Second, 30*time.Second)
	for _, u := range []user{alice, bob, carol} {
		f.file(u.User+"-project/script", "sim")
		sc.users = append(sc.users, &astronomer{sc: sc, dice: newDice(d.Uint64()), user: u, options: options, actions: actions, pace: pace})
	}
	return sc
}

func (sc *scenario) play() {
	began := time.Now()
	defer func() {
		sc.t.Logf("simulated: %.0f seconds, %d jobs, %d faults", time.Since(began).Seconds(), sc.countJobs(), len(sc.incidents))
		sc.report()
	}()
	sc.allocate(sc.allocation)
	sc.work(began.Add(busyTime))
	sc.note("the users and the faults have stopped")
	sc.settle()
	time.Sleep(recoveryTime)
	sc.checkLimit()
	sc.allocate("100")
	sc.checkBlocked(sc.blocked)
	sc.drain()
	sc.checkWaits()
	sc.check()
}

func (sc *scenario) work(until time.Time) {
	finalise, upgraded := sc.beginUpgrade(), time.Now().Add(sc.between(0, busyTime))
	var users sync.WaitGroup
	defer users.Wait()
	for _, u := range sc.users {
		users.Go(func() { u.work(until) })
	}
	episodes := some(sc.dice, pick(sc.dice, 0.2, 0.4), episodes())
	for time.Now().Before(until) {
		if time.Sleep(sc.between(5*time.Second, 70*time.Second)); time.Now().After(upgraded) {
			finalise()
		}
		if len(episodes) > 0 {
			sc.playEpisode(episodes)
		}
	}
	finalise()
}

func (f *federation) isFinalised() bool {
	return !strings.Contains(f.a.try(operator, "nodes").text(), "finalise")
}

// beginUpgrade returns the function that finalises the upgrade, if the log has an older version.
func (sc *scenario) beginUpgrade() (finalise func()) {
	if sc.isFinalised() {
		return func() {}
	}
	end := sc.open(unfinalised, sc.a)
	return sync.OnceFunc(func() {
		sc.eventually("the upgrade to be finalised", func() bool { return pick(sc.dice, sc.up()...).try(operator, "nodes finalise").status == 0 })
		end()
	})
}

// scarce is an allocation that Carol uses up.
const scarce = "0.3"

// isPoor reports whether a user's hard limit may refuse or delay her jobs.
func (sc *scenario) isPoor(u user) bool { return u.User == carol.User && sc.allocation == scarce }

// drain releases what is held, and waits until no job is left, at a node or in the record.
func (sc *scenario) drain() {
	for _, u := range sc.users {
		u.releaseAll()
		u.releaseTight()
	}
	live := map[string]*site{}
	within(drainTimeout, func() bool {
		time.Sleep(10 * time.Second)
		for _, u := range sc.users {
			u.cancelHopeless()
			u.repeatReleases(live)
		}
		clear(live)
		for _, s := range sc.up() {
			for _, d := range s.documents(operator, "parts=true&phase=ACCEPTED&phase=WAITING&phase=PREPARING&phase=AVAILABLE&phase=RUNNING&phase=RELEASING") {
				live[d.Meta.UUID] = s
			}
		}
		return len(live) == 0 && len(sc.startsWhere(func(s start) bool { return s.end == "" || time.Since(s.ended) < recoveryTime })) == 0
	})
	for id, s := range live {
		s.try(operator, "explain %s", id)
		sc.violation("never ends", "%s is still %s, as %s lists it", id, s.phase(operator, id), s.name)
	}
	sc.settle()
}

// violation fails the test. The kind is the same for all faults that one check finds.
func (sc *scenario) violation(kind, format string, args ...any) {
	sc.t.Fail()
	sc.note("VIOLATION %s: %s", kind, fmt.Sprintf(format, args...))
}

// countJobs counts the accepted jobs, and of an array its runs.
func (sc *scenario) countJobs() (n int) {
	for _, u := range sc.users {
		for _, j := range u.accepted() {
			n += len(j.indices)
		}
	}
	return n
}

// dice are one goroutine's random numbers.
type dice struct{ *rand.Rand }

func newDice(seed uint64) dice { return dice{rand.New(rand.NewPCG(seed, 0))} }

func (d dice) chance(p float64) bool { return d.Float64() < p }

func (d dice) between(low, high time.Duration) time.Duration {
	return low + time.Duration(d.Int64N(int64(high-low)))
}

func pick[T any](d dice, from ...T) T { return from[d.IntN(len(from))] }

// some keeps each element with a probability.
func some[T any](d dice, p float64, from []T) []T {
	return slices.DeleteFunc(from, func(T) bool { return !d.chance(p) })
}
