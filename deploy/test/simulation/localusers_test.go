package simulation

import (
	"cmp"
	"context"
	"os"
	"path/filepath"
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"starling/api/despatch"
	"starling/node/config"
	"starling/node/executor"
)

const usersMap = "user alice ada\nuser bob ben\nproposal P-1 astro\n"

// withLogins has the site b run jobs under its users' logins. Carol has none.
func withLogins(c *config.Config) {
	if c.Name == "b" {
		withLoginsForAll(c)
		c.LocalUsers.Fallback = ""
	}
}

func withLoginsForAll(c *config.Config) {
	c.LocalUsers = config.LocalUsers{Map: filepath.Join(filepath.Dir(c.Data), "users.map"), Fallback: "guest", Contact: "hpc@b.example", TrustPeers: true}
	if err := writeFile(c.LocalUsers.Map, usersMap); err != nil {
		panic(err)
	}
}

// loginOf is what the model expects of a start at the site.
func (s *site) loginOf(user string) string {
	if !s.config.LocalUsers.IsSet() {
		return ""
	}
	return cmp.Or(map[string]string{alice.User: "ada", bob.User: "ben"}[user], s.config.LocalUsers.Fallback)
}

func (s *site) writeUsersMap(text string) {
	require.NoError(s.f.t, writeFile(s.config.LocalUsers.Map, text))
}

func TestAJobGetsItsUsersLoginAndHerProposalsAccount(t *testing.T) {
	simulate(t, 3, func(t *testing.T, f *federation) {
		assert.Contains(t, oneLine(f.a.do(alice, "offers --site b -- sim x 1s")), "as the login ada")
		f.a.do(alice, "run --site b -- sim adas 1s")
		f.c.do(bob, "run --site b --array 1-2 -- sim bens 1s")
		f.b.do(alice, "run --site a -- sim elsewhere 1s")
		assert.Equal(t, despatch.Queue{Login: "ada", Account: "astro"}, f.starts("adas")[0].queue)
		assert.Equal(t, despatch.Queue{Login: "ben", Account: "ruled"}, f.starts("bens")[1].queue, "a rule outranks the map")
		assert.Zero(t, f.starts("elsewhere")[0].queue.Login)
	}, withLogins, func(c *config.Config) {
		c.Policy.Rules = []config.PolicyRule{{Name: "bobs", When: `user == "bob"`, Then: "queue", Queue: config.PolicyQueue{Account: "ruled"}}}
	})
}

func TestPromise9AUserWithoutALoginIsToldWhomToAsk(t *testing.T) {
	simulate(t, 3, func(t *testing.T, f *federation) {
		for _, asked := range []*site{f.a, f.b} {
			for _, options := range []string{"", "--array 1-2"} {
				refused := asked.try(carol, "run --site b %s -- sim carols 1s", options)
				assert.Equal(t, 1, refused.status)
				assert.Contains(t, oneLine(refused.text()), "has none for you. Ask hpc@b.example for one, and give your id: carol")
			}
		}
		f.b.do(carol, "run -- sim carols 1s")
		assert.NotEqual(t, "b", f.starts("carols")[0].site)
	}, withLogins)
}

func TestPromise26AcceptedJobsWaitForAMapThatFails(t *testing.T) {
	simulate(t, 3, func(t *testing.T, f *federation) {
		later := f.a.submit(alice, "--site b --start now+1m/PT24H -- sim later 1s")
		runs := f.a.submit(bob, "--site b --array 1-2%%1 -- sim runs 30s")
		f.awaitStart("runs")
		f.b.writeUsersMap("user alice\n")

		f.b.do(alice, "run -- sim elsewhere 1s")
		assert.Contains(t, oneLine(f.a.try(alice, "run --site b -- sim new 1s").text()), "can't look up your login at present")
		assert.Contains(t, oneLine(f.b.try(alice, "run --site b -- sim new 1s").text()), "can't look up your login at present")
		assert.Contains(t, f.b.warnings(), "users.map:1: write user ID LOGIN")
		time.Sleep(20 * time.Minute)
		assert.Empty(t, f.starts("later"))

		f.b.writeUsersMap("user alice ada2\nuser bob ben\n")
		f.a.await(alice, later, "COMPLETED")
		f.a.await(bob, runs, "COMPLETED")
		assert.Equal(t, despatch.Queue{Login: "ada2"}, f.starts("later")[0].queue, "each start is mapped anew")
	}, withLogins)
}

func TestANodeThatIsAloneIsUnavailableWhileItsMapFails(t *testing.T) {
	simulate(t, 1, func(t *testing.T, f *federation) {
		f.a.writeUsersMap("")
		const request = `{"executable": {"kind": "urn:starling:executable:process-1.0", "command": ["true"]}}`
		assert.ErrorContains(t, f.a.call(t.Context(), f.a.token(alice), "POST", "/requests", request, nil), "503")
	}, func(c *config.Config) { c.Name, c.Federation = "b", config.Default(true).Federation }, withLogins)
}

func TestPromise26AJobWhoseLoginIsWithdrawnDoesNotStart(t *testing.T) {
	simulate(t, 1, func(t *testing.T, f *federation) {
		job := f.a.submit(alice, "--start now+1m/PT24H -- sim later 1s")
		require.NoError(t, os.WriteFile(f.a.config.LocalUsers.Map, []byte("user bob ben\n"), 0o644))
		time.Sleep(f.a.config.Sessions.Lapse / 2)
		assert.Equal(t, "WAITING", f.a.phase(alice, job), "that may be an operator's mistake")
		time.Sleep(f.a.config.Sessions.Lapse)
		f.a.await(alice, job, "FAILED")
		assert.Contains(t, oneLine(f.a.do(alice, "explain %s", job)), "hpc@b.example")
		assert.Empty(t, f.starts("later"))
	}, func(c *config.Config) { c.Name, c.Sessions.Lapse = "b", 10*time.Minute }, withLogins)
}

func TestPromise8JobsWithAndWithoutALoginNeverShareAnExecutor(t *testing.T) {
	simulate(t, 3, func(t *testing.T, f *federation) {
		f.a.reregister(func(r *despatch.Registration) { r.Kinds = append(r.Kinds, despatch.KindLogin) })
		f.b.reregister(func(r *despatch.Registration) {
			r.Kinds = slices.DeleteFunc(r.Kinds, func(kind string) bool { return kind == despatch.KindLogin })
		})
		for _, s := range []*site{f.a, f.b} {
			s.do(alice, "run --site %s --array 1-6 --cores 2 -- sim %[1]s 5s", s.name)
			for _, started := range f.starts(s.name) {
				assert.Equal(t, builtIn, started.executor)
			}
			assert.Regexp(t, "executor worker gets no jobs.* localUsers", s.warnings())
		}
	}, withLogins)
}

// slowReturn is a batch system whose jobs have ended there at once, and then wait for their files.
type slowReturn struct{ *machine }

func (m slowReturn) Run(ctx context.Context, d *despatch.Despatch, report executor.Reporter) (despatch.Completion, error) {
	return m.machine.Run(ctx, d, func(u despatch.Update) {
		report(u)
		if u.Type == despatch.ActionStarted && u.Action == "run" {
			report(despatch.Update{Type: despatch.LogLine, Action: u.Action, Message: "it waits for its files", Vacated: true})
		}
	})
}

func TestPromise15AJobThatOnlyWaitsForItsFilesHoldsUpNobody(t *testing.T) {
	simulate(t, 1, func(t *testing.T, f *federation) {
		f.a.wrapsBackend = func(m *machine) executor.Backend { return slowReturn{m} }
		f.a.reregister(nil)
		for _, tag := range []string{"first", "second"} {
			f.a.submit(alice, "--cores 2 -- sim %s 30m", tag)
			f.awaitStart(tag)
		}
		f.a.await(bob, f.a.submit(bob, "--cores 2 -- sim next 1s"), "COMPLETED")
		assert.Empty(t, f.starts("first")[0].end+f.starts("second")[0].end)
	})
}

func TestPromise9APeersWordStartsNoJobUnderALogin(t *testing.T) {
	simulate(t, 3, func(t *testing.T, f *federation) {
		f.c.refusesWith(alice, "takes tokens for itself only", "run --detach --site b -- sim asserted 1s")
		f.a.await(alice, f.a.submit(alice, "--site b -- sim exchanged 1s"), "COMPLETED")
		assert.Empty(t, f.starts("asserted"))
	}, withExchange, withLogins, func(c *config.Config) {
		c.LocalUsers.TrustPeers = false
		if c.Name == "c" {
			c.Auth.Delegation = "assertion"
		}
	})
}
