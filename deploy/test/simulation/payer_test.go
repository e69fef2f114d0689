package simulation

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"starling/node/config"
)

// Dora is a member of two proposals, and pays for herself unless she names one.
var dora = user{User: "dora", Groups: []string{"proposals/P-1", "proposals/P-2"}}

func withProposals(c *config.Config) {
	c.Auth.Proposals = []config.ProposalRule{{Group: "proposals/{proposal}"}}
}

func (s *site) payerOf(id string) string {
	var submission struct{ Proposal string }
	require.NoError(s.f.t, s.get(dora, "/sessions/"+id+"/submission", &submission))
	return submission.Proposal
}

func TestAScriptNamesItsPayer(t *testing.T) {
	simulate(t, 1, func(t *testing.T, f *federation) {
		for _, c := range []struct{ typed, head, payer string }{
			{"", "#SBATCH --account=P-1", "P-1"},
			{"", "#SBATCH -A p-2", "P-2"},
			{"", "#SBATCH --account=P-9", ""},
			{"", "#STARLING --proposal P-2", "P-2"},
			{"", "#SBATCH -A P-1\n#STARLING --proposal P-2", "P-2"},
			{"--proposal P-1", "#SBATCH -A P-2\n#STARLING --proposal P-2", "P-1"},
		} {
			o := f.a.try(dora, "run --detach %s %s", c.typed, f.file("job.sh", "#!/bin/sh\n"+c.head+"\ntrue"))
			require.Zero(t, o.status, o.err)
			assert.Equal(t, c.payer, f.a.payerOf(o.out), c)
			assert.Equal(t, c.payer == "", strings.Contains(o.err, "add --proposal"), o.err)
		}
	}, withProposals)
}

func TestPromise14NoCommandIgnoresAProposalUnawares(t *testing.T) {
	simulate(t, 1, func(t *testing.T, f *federation) {
		id := f.a.submit(dora, "--proposal P-1 --start now+1h --for 1h -- sim fit 1s")
		f.a.refusesWith(dora, "starling rerun --detach --proposal P-2 "+id, "change %s --proposal P-2", id)
		changed := f.a.try(dora, "change %s --for 20m --proposal P-2", id)
		assert.Zero(t, changed.status, changed.err)
		assert.Contains(t, changed.err, "starling rerun --detach --proposal P-2 "+id)
		assert.Regexp(t, `for +20 ?m`, f.a.do(dora, "jobs %s", id))
		f.a.do(dora, "change %s --for 2h --proposal P-1", id)
		assert.Contains(t, f.a.try(dora, "hold %s --proposal P-2", id).err, "--proposal has no effect on `starling hold`")
		assert.Contains(t, f.a.try(dora, "charges --owner user:dora --proposal P-2").err, "no effect beside --owner")
		f.a.do(secretary, "enrol proposal:P-1 --name Pulsars --proposal P-1")
		f.a.do(dora, "cancel %s", id)
		assert.Equal(t, "P-2", f.a.payerOf(f.a.do(dora, "rerun --detach --proposal P-2 %s", id)))

		for _, proposal := range []string{"P-1", "P-2"} {
			f.a.do(secretary, "allocate proposal:%s 10 core-hours --reason TAC", proposal)
			f.a.do(dora, "run --proposal %s -- sim fit 10s", proposal)
		}
		f.settle()
		for _, command := range []string{"statement", "budgets", "charges", "accounts", "history", "report"} {
			shown := f.a.do(secretary, "%s --proposal P-1 -o json", command)
			assert.Contains(t, shown, "P-1", command)
			assert.NotContains(t, shown, "P-2", command)
		}
	}, withProposals)
}

// A wrapper may give its --proposal to every command.
func TestPromise13TheHistoryOfANamedJobIsShownWhoeverHasPaid(t *testing.T) {
	simulate(t, 1, func(t *testing.T, f *federation) {
		id := f.a.submit(dora, "--proposal P-1 --retries 1 -- sim fit 1s fail")
		f.a.await(dora, id, "FAILED")
		f.settle()
		for _, line := range []string{"history --job %s", "history --job %s -o json", "history --job %s -o csv", "history %s"} {
			whole := f.a.do(dora, line, id)
			require.Contains(t, whole, "FAILED", line)
			assert.Equal(t, whole, f.a.do(dora, line+" --proposal P-2", id), line)
		}
		assert.Contains(t, f.a.try(dora, "history --job %s --proposal P-2", id).err, "--proposal has no effect")
		assert.NotContains(t, f.a.do(dora, "history --proposal P-2"), "FAILED")
	}, withProposals)
}
