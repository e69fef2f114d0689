package simulation

import (
	"os"
	"os/signal"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"starling/federation/certificate"
	"starling/node/config"
)

// simulateWithCertificates is simulate for nodes that have certificates of a CA.
func simulateWithCertificates(t *testing.T, size int, test func(t *testing.T, f *federation, ca string), edits ...func(*config.Config)) {
	// A node with certificates listens for SIGHUP, and Go's goroutines for signals can't begin in virtual time.
	_, stop := signal.NotifyContext(t.Context(), syscall.SIGHUP)
	stop()
	simulate(t, size, func(t *testing.T, f *federation) {
		ca := f.newCA("ca")
		f.useCertificates(ca)
		test(t, f, ca)
	}, edits...)
}

// certifyFor gives a site a certificate that lasts less than the day that keygen needs.
func (s *site) certifyFor(ca string, lifetime time.Duration) {
	authority, err := certificate.LoadAuthority(filepath.Join(ca, "ca.pem"), filepath.Join(ca, "ca.key"))
	require.NoError(s.f.t, err)
	pair, err := authority.Issue(s.name, time.Now(), lifetime)
	require.NoError(s.f.t, err)
	require.NoError(s.f.t, os.WriteFile(s.etc("node.key"), pair.Key, 0o600))
	require.NoError(s.f.t, os.WriteFile(s.etc("node.pem"), pair.Certificate, 0o600))
}

func TestPromise6ANodeWhoseCertificateHasExpiredStartsCutOff(t *testing.T) {
	simulateWithCertificates(t, 3, func(t *testing.T, f *federation, ca string) {
		f.a.certifyFor(ca, 30*time.Second)
		f.settle()
		time.Sleep(30 * time.Second)
		f.a.stop()
		f.a.start()
		f.a.do(alice, "run --site a -- sim fit 1s")
		assert.Contains(t, f.a.warnings(), "cut off from the other nodes")
		assert.NotContains(t, f.a.warnings(), "can't be used")
		assert.Empty(t, f.b.attempts())

		f.a.certifyFor(ca, 1000*time.Hour)
		f.settle()
		assert.Len(t, f.b.attempts(), 1)
		assert.NotContains(t, f.a.warnings(), "certificate")
	})
}

func (f *federation) awaitVoters(n int) {
	f.eventually("all votes to be placed", func() bool {
		table := f.a.quietly(operator, "nodes --log").out
		return strings.Count(table, " voter ")+strings.Count(table, " leader ") >= n
	})
}

// The leader is revoked: any other voter may be removed in the moment before the leader misses it.
func TestPromise27ARevocationThatStopsTheRecordSaysHowToGoOn(t *testing.T) {
	for name, goOn := range map[string]func(first, second, down *site){
		"the other voter returns": func(_, _, down *site) { down.start() },
		"it is lost for good": func(first, second, down *site) {
			second.stop()
			first.recoverAlone()
			second.rejoin()
			first.removeLost(down)
		},
	} {
		t.Run(name, func(t *testing.T) {
			simulateWithCertificates(t, 4, func(t *testing.T, f *federation, _ string) {
				f.awaitVoters(4)
				f.settle()
				leader := f.leader()
				others := f.others(leader)
				first, second, down := others[0], others[1], others[2]
				down.stop()
				f.settle()
				revoked := first.try(operator, "nodes revoke %s --certificate %s", leader.name, leader.etc("node.pem"))
				require.Zero(t, revoked.status, revoked.err)
				for _, said := range []string{strings.Join(strings.Fields(revoked.err), " "), first.warnings(), second.warnings()} {
					for _, want := range []string{"the record has stopped", "Start " + down.name, "starling nodes remove " + leader.name, "starling debug recover"} {
						assert.Contains(t, said, want)
					}
				}

				goOn(first, second, down)
				first.removeLost(leader)
				first.do(operator, "allocate proposal:P-1 1000 EUR --reason test")
				assert.NotContains(t, first.warnings(), "the record has stopped")
				assert.Contains(t, second.do(operator, "nodes revoked"), leader.name+" ")
			})
		})
	}
}

// Between far sites, gossip takes longer to notice a lost node than the command waits.
func TestPromise27ARevocationJustAfterAVotersLossSaysWhereToLook(t *testing.T) {
	simulateWithCertificates(t, 4, func(t *testing.T, f *federation, _ string) {
		f.awaitVoters(4)
		f.settle()
		leader := f.leader()
		asked, down := f.others(leader)[0], f.others(leader)[1]
		down.stop()
		revoked := asked.try(operator, "nodes revoke %s --certificate %s", leader.name, leader.etc("node.pem"))
		assert.Regexp(t, "the record may have stopped.*starling health", oneLine(revoked.err))
		assert.True(t, within(time.Minute, func() bool { return strings.Contains(asked.warnings(), "the record has stopped") }))
	}, func(c *config.Config) { c.Federation.Network = "wan" })
}
