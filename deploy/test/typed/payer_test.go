package typed

import (
	"testing"

	"github.com/stretchr/testify/assert"
)

// memberOf begins a line that is typed by a member of some proposals.
func memberOf(groups string) string {
	return `export STARLING_TOKEN=$(starling token --user dora --groups ` + groups + ` --data "$XDG_CONFIG_HOME"); `
}

func TestSbatchChargesTheProposalThatItIsGiven(t *testing.T) {
	paidBy := func(flags, proposal string) line {
		return line{
			typed: memberOf("proposals/P-1,proposals/P-2") + `id=$(starling sbatch --parsable ` + flags + ` job.sh) && starling wait $id >&2 && starling history $id -o json`,
			files: job("#SBATCH --account=P-1\ntrue"), out: with(`"id": "` + proposal + `"`),
		}
	}
	typedAt(t, []*site{granting}, []line{
		paidBy("", "P-1"), paidBy("-A p-2", "P-2"), paidBy("--proposal P-2", "P-2"), paidBy("--proposal=P-2 -A P-1", "P-2"),
		{typed: memberOf("proposals/P-1") + `starling sbatch -A physics job.sh`, files: job("true"), err: with("no effect here", "--proposal NAME")},
	})
}

func TestAMemberAtATerminalIsToldWhoPays(t *testing.T) {
	granting.open(t)
	granting.atTerminal(t, memberOf("proposals/P-1")+"starling run --detach -- true").await("your personal account pays; to charge your proposal, add --proposal P-1")
	granting.atTerminal(t, memberOf("proposals/P-1")+"STARLING_PROPOSAL=P-1 starling run --detach -- true").await("proposal P-1 pays")
	typedAt(t, []*site{granting}, []line{{typed: memberOf("proposals/P-1") + "starling run --detach -- true", err: without("pays")}})
}

func TestASlipInAnAllocationKeepsNoScriptWaitingAtATerminal(t *testing.T) {
	granting.open(t)
	sc := granting.atTerminal(t, "starling allocate proposal:slip 7 core-hours --reason TAC; starling allocate proposal:slip 100 --reason TAC; "+
		"echo money: $(starling budgets --proposal slip -o csv | grep -c monetary)")
	sc.await("starling allocate proposal:slip 100 core-hours --reason TAC")
	sc.await("money: 1", "money: 0", "[y/N]")
	assert.Contains(t, sc.shown, "money: 1")
}

func TestPromise14AGlobalFlagWithoutEffectIsNamed(t *testing.T) {
	granting.open(t)
	granting.atTerminal(t, "id=$(starling run -q --detach -- true); starling wait $id --timeout 10m; starling logs $id -o json").
		await("timeout 600 starling wait", "--format has no effect on `starling logs`")
	typedAt(t, []*site{granting}, []line{{typed: "starling backup copy --node http://127.0.0.1:1", status: 1, err: with("--node has no effect")}})
}

func TestAScriptNamesTheProposalInWhoseHomeItWorks(t *testing.T) {
	member := memberOf("proposals/P-1,proposals/P-2")
	const written = ` >&2 && starling ls --proposal P-2 proposal:w$$`
	typedAt(t, []*site{granting}, []line{
		{typed: member + `starling run --workdir proposal:w$$ job.sh` + written, files: job("#SBATCH --account=p-2\ntouch made"), out: with("made")},
		{typed: member + `starling run --workdir proposal:w$$ job.sh` + written, files: job("#STARLING --proposal P-2\ntouch made"), out: with("made")},
		{typed: member + `starling cp job.sh --proposal P-2 proposal:w$$/ && rm job.sh && STARLING_WORKDIR=proposal:w$$ starling sbatch -W -A P-2 job.sh` + written,
			files: job("touch made"), out: with("made")},
		{typed: member + `starling run --print-request --workdir proposal:w job.sh`, files: job("#SBATCH --account=P-2\ntrue"), out: with("/proposal/w/")},
		{typed: member + `starling run --workdir proposal:w job.sh`, files: job("true"), status: 2, err: with("add --proposal NAME")},
		{typed: member + `STARLING_WORKDIR=proposal:w starling sbatch there.sh`, status: 2, err: with("add --proposal NAME")},
	})
}
