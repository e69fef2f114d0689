package consensus

import (
	"strings"
	"testing"
	"testing/synctest"

	"github.com/stretchr/testify/assert"

	"starling/accounting"
	"starling/consensus/consensustest"
)

// While one member has an older program, what it doesn't know is left out of the log,
// and nothing waits for it; from when it has the new one, all of it is said.
func TestNothingWaitsForAMemberWithAnOlderProgram(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		const trace = "4bf92f3577b34da6a3ce929d0e0e4736"
		traced := func(n int) []accounting.Command {
			commands := consensustest.Run(n)
			opened := commands[1].(accounting.OpenAttempt)
			opened.Trace = trace
			commands[1] = opened
			return commands
		}
		c := gossiping(t, 3) // of which n0 leads: n1 only says that its program is older
		c.speak("n1", 2)
		c.foundedByOlderProgram(1)
		for n, m := range c.members {
			if m.name == "n1" {
				m.write(consensustest.Run(n)...)
			} else {
				m.write(traced(n)...)
			}
			m.barrier()
		}
		c.check(3)
		_, dump := c.members[0].dump()
		assert.NotContains(t, dump, trace)
		assert.Equal(t, 1, c.members[0].log.state.Version(), "the log holds nothing that it can't read")
		c.speak("n1", accounting.Version)
		c.members[1].write(traced(3)...)
		c.members[1].barrier()
		c.check(4)
		_, dump = c.members[0].dump()
		assert.Equal(t, 1, strings.Count(dump, trace))
	})
}

// What the log has had is known to all, though some are not heard of now.
func TestAVersionOnceUsedStays(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		c := gossiping(t, 1)
		log := c.mustLead().log
		assert.Equal(t, accounting.Version, log.commandVersion())
		c.foundedByOlderProgram(lastAutomaticVersion)
		assert.Equal(t, lastAutomaticVersion, log.commandVersion())
		c.members[0].write(consensustest.Run(0)...)
		c.check(1)
		assert.Equal(t, lastAutomaticVersion, log.commandVersion(), "earlier versions don't lower it")
	})
}
