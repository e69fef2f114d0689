package consensus

import (
	"log/slog"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"starling/accounting"
	"starling/consensus/consensustest"
	"starling/consensus/entries"
)

// debugLog returns a logger at debug level, and a function that reads what it has written.
func debugLog(t *testing.T) (*slog.Logger, func() string) {
	file, err := os.Create(filepath.Join(t.TempDir(), "log"))
	require.NoError(t, err)
	t.Cleanup(func() { file.Close() })
	return slog.New(slog.NewTextHandler(file, &slog.HandlerOptions{Level: slog.LevelDebug})), func() string {
		text, err := os.ReadFile(file.Name())
		require.NoError(t, err)
		return string(text)
	}
}

// mixedCommands are applied, applied, a duplicate, applied with a secret, and refused.
func mixedCommands() []accounting.Command {
	run := consensustest.Run(1)
	note := accounting.AddNote{Ref: consensustest.Ref(1), Key: "n", Time: consensustest.Noon, Text: "hunter2"}
	return []accounting.Command{run[0], run[1], run[1], note, accounting.StallAttempt{Ref: consensustest.Ref(2), Time: consensustest.Noon}}
}

func assertMixedCommandsAreLogged(t *testing.T, logged, prefix string) {
	t.Helper()
	line := `level=DEBUG msg="log command" ` + prefix + `index=\d+ .*`
	assert.Regexp(t, line+`type=place-hold result=applied hold=0195\S+ session=0195\S+ node=a`, logged)
	assert.Regexp(t, line+`type=open-attempt result=applied ref=`+string(consensustest.Ref(1)), logged)
	assert.Regexp(t, line+`type=open-attempt result=duplicate`, logged)
	assert.Regexp(t, line+`type=add-note result=applied`, logged)
	assert.Regexp(t, line+`type=stall-attempt result=refused reason=".*not found.*" ref=`+string(consensustest.Ref(2)), logged)
	assert.NotContains(t, logged, "hunter2")
}

func TestEveryMemberLogsEachCommandWithItsResult(t *testing.T) {
	inVirtualTime(t, "three voters", func(t *testing.T) {
		c := emptyCluster(t, 1)
		logger, logged := debugLog(t)
		c.log = logger
		c.grow(3)
		c.members[0].write(mixedCommands()...)
		c.members[0].barrier()
		for _, m := range c.members {
			require.NoError(t, m.log.Strong(t.Context()))
			assertMixedCommandsAreLogged(t, logged(), "on="+m.name+" ")
		}
		assert.Equal(t, 3, strings.Count(logged(), "type=place-hold"))
	})
}

func TestCommandsAfterAGapAreLoggedAsSkipped(t *testing.T) {
	inVirtualTime(t, "one voter", func(t *testing.T) {
		c := emptyCluster(t, 1)
		logger, logged := debugLog(t)
		c.log = logger
		c.grow(1)
		command, err := accounting.Encode(consensustest.Run(1)[0])
		require.NoError(t, err)
		entry := entries.EncodeEntry([]entries.Group{{Store: "other", First: 5, Commands: [][]byte{command}}})
		log := c.mustLead().log
		require.NoError(t, log.raft.Apply(entry, 0).Error())
		require.NoError(t, log.Strong(t.Context()))
		assert.Regexp(t, `msg="log commands skipped" .*entry=\d+ reason=".*other`, logged())
		assert.NotContains(t, logged(), "place-hold")
	})
}

func TestANodeByItselfLogsEachCommandWithItsResult(t *testing.T) {
	w := newWorld(t)
	logger, logged := debugLog(t)
	var err error
	w.log, err = OpenLocal(Options{Node: "a", Dir: w.dir, Outbox: w.outbox, Linger: -1, Log: logger})
	require.NoError(t, err)
	w.log.Start(t.Context())
	w.append(mixedCommands()...)
	w.barrier()
	assertMixedCommandsAreLogged(t, logged(), "")
	assert.Contains(t, logged(), "index=1 sender=a ")
}
