//go:build docker

package containers

import (
	"io/fs"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/moby/moby/api/types/container"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"starling/deploy/test/launch"
	"starling/federation/identity"
)

// The engine finds every node healthy by the image's own check, and all know each other and
// who leads.
func TestFiveSitesAreOneFederation(t *testing.T) {
	for _, s := range federation.Sites {
		eventually(t, s.Name+" to be healthy", func() bool {
			got, err := s.Node.Inspect(t.Context())
			return err == nil && got.State.Health != nil && got.State.Health.Status == container.Healthy
		})
		eventually(t, s.Name+" to know one leader and four voters", func() bool {
			var all struct {
				Nodes []struct{ Member struct{ Role string } }
			}
			at(t, s.Name, "olga", launch.Operators).ask("GET", "/federation/nodes", nil, &all)
			roles := map[string]int{}
			for _, n := range all.Nodes {
				roles[n.Member.Role]++
			}
			return roles["leader"] == 1 && roles["voter"] == 4
		})
	}
}

// The containers can do no more than they must, and keys are their user's alone.
func TestContainersAreShutIn(t *testing.T) {
	for _, s := range federation.Sites {
		for _, c := range []*launch.Container{s.Node, s.Executor} {
			got, err := c.Inspect(t.Context())
			require.NoError(t, err)
			assert.NotContains(t, []string{"", "0", "root"}, strings.Split(got.Config.User, ":")[0], c.Service)
			assert.True(t, got.HostConfig.ReadonlyRootfs, c.Service)
			assert.Equal(t, []string{"ALL"}, got.HostConfig.CapDrop, c.Service)
			assert.Contains(t, strings.Join(got.HostConfig.SecurityOpt, " "), "no-new-privileges", c.Service)
			assert.False(t, got.HostConfig.Privileged, c.Service)
			assert.Positive(t, got.HostConfig.Memory, c.Service)
			for _, bindings := range got.HostConfig.PortBindings {
				for _, b := range bindings {
					assert.True(t, b.HostIP.IsLoopback(), "%s is published at %s", c.Service, b.HostIP)
				}
			}
		}
		_, err := s.Executor.Address(t.Context(), launch.WAN)
		require.Error(t, err, "executors are in their site's network alone")
		require.NoError(t, filepath.WalkDir(filepath.Join(federation.Dir, s.Name), func(path string, entry fs.DirEntry, err error) error {
			if err != nil || filepath.Ext(path) != ".key" && entry.Name() != "token" && entry.Name() != "gossip.keys" {
				return err
			}
			info, err := entry.Info()
			if err == nil {
				assert.Equal(t, os.FileMode(0o600), info.Mode().Perm(), path)
			}
			return err
		}))
	}
}

// Who comes without a token of the sites' issuer is nobody, and a site's executor is none at
// another.
func TestASiteKnowsItsOwn(t *testing.T) {
	nobody := at(t, "uksrc", "nobody")
	nobody.token = "none"
	assert.Equal(t, 401, nobody.ask("GET", "/sessions", nil, nil))
	assert.Equal(t, 403, at(t, "uksrc", "alice").ask("GET", "/metrics", nil, nil), "an operator's")
	registration := object{"name": "mine", "kinds": []string{kindProcess}, "capacity": object{"cores": 1}}
	assert.Equal(t, 403, at(t, "espsrc", "uksrc-executor").ask("POST", "/executors", registration, nil))
}

type object = map[string]any

const kindProcess = "urn:starling:executable:process-1.0"

// shell is a request for a program in the shell's language.
func shell(script string) object {
	return object{
		"executable": object{"kind": kindProcess, "command": []string{"sh", "-c", script}},
		"schedule":   object{"requested": object{"duration": "PT10M"}},
	}
}

// session is what is read of one, and of an answer to a request.
type session struct {
	Phase  string
	Offers []struct{ Meta struct{ UUID string } }
}

// accept asks one site, and takes the offer of another one there.
func accept(t *testing.T, asked, other user, request object) (id string) {
	t.Helper()
	var set session
	require.Equal(t, 303, asked.ask("POST", "/requests", request, &set))
	for _, offer := range set.Offers {
		uuid, err := identity.ParseUUID(offer.Meta.UUID)
		require.NoError(t, err)
		if uuid.Owner() == identity.NodeName(other.Name).Tag() {
			id = offer.Meta.UUID
		}
	}
	require.NotEmpty(t, id, "%s offers nothing: %+v", other.Name, set)
	require.Equal(t, 200, other.ask("POST", "/sessions/"+id, object{"kind": "uri:enum-value-update", "path": "/phase", "value": "ACCEPTED"}, nil))
	return id
}

// await waits until a session is in a phase.
func (u user) await(id, phase string) {
	u.t.Helper()
	eventually(u.t, "session "+id+" to be "+phase, func() bool {
		var s session
		u.ask("GET", "/sessions/"+id, nil, &s)
		return s.Phase == phase
	})
}

// history are the phases of a session's attempts, as a site has them on record.
func (u user) history(id string) (phases []string) {
	u.t.Helper()
	var page struct{ History []session }
	u.ask("GET", "/history?session="+id, nil, &page)
	for _, attempt := range page.History {
		phases = append(phases, attempt.Phase)
	}
	return phases
}

// A session that was asked for at one site and runs at another is the same at all.
func TestASessionIsEverywhere(t *testing.T) {
	id := accept(t, at(t, "uksrc", "story"), at(t, "jpsrc", "story"), shell("echo here"))
	for _, site := range sites() {
		u := at(t, site, "story")
		u.await(id, "COMPLETED")
		assert.Equal(t, "here\n", u.starling("logs", id), site)
		eventually(t, site+" to have it on record", func() bool { return strings.Join(u.history(id), " ") == "COMPLETED" })
		assert.Equal(t, 404, at(t, site, "stranger").ask("GET", "/sessions/"+id, nil, nil), "promise 8")
	}
}

// An executor in a container has the engine run another one beside it, and reads what that has
// written.
func TestASiteRunsImages(t *testing.T) {
	u, to := at(t, laboratory, "boxer"), t.TempDir()
	u.starling("run", "--image", federation.Images.Executor, "--output", "/output", "--download", to, "--", "keygen", "gossip", "--out", "/output/new.keys")
	made, err := filepath.Glob(filepath.Join(to, "*", "new.keys"))
	require.NoError(t, err)
	assert.Len(t, made, 1)
}

// The programs of an executor end with its container, and the next one has others under their
// numbers. Their work is done again, and both attempts are on record.
func TestPromise3WorkOfAKilledExecutorIsDoneAgain(t *testing.T) {
	u := at(t, "jpsrc", "phoenix")
	u.header = http.Header{"Starling-Site": {u.Name}} // or the next attempt goes to another site
	data := filepath.Join(u.ExecutorDir(), "data")
	id := accept(t, u, u, shell("echo try >> /var/lib/starling/tries; while [ ! -e /var/lib/starling/go-on ]; do sleep 0.1; done"))
	eventually(t, "the first try", func() bool { _, err := os.Stat(filepath.Join(data, "tries")); return err == nil })
	require.NoError(t, u.Executor.Kill(t.Context()))
	require.NoError(t, os.WriteFile(filepath.Join(data, "go-on"), nil, 0o644))
	require.NoError(t, u.Executor.Start(t.Context()))
	u.await(id, "COMPLETED")
	tries, err := os.ReadFile(filepath.Join(data, "tries"))
	require.NoError(t, err)
	assert.Equal(t, "try\ntry\n", string(tries))
	eventually(t, "both attempts to be on record", func() bool { return len(u.history(id)) == 2 })
	assert.Contains(t, u.history(id), "COMPLETED")
}
