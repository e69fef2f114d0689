package setup

import (
	"bufio"
	"context"
	"io"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"starling/cmd/starling/internal/cli"
)

// Somebody at a terminal is asked again until the answer will do.
func TestAQuestionIsAskedUntilTheAnswerWillDo(t *testing.T) {
	var answer string
	var shown strings.Builder
	q := question{text: "URL", answer: &answer, check: checkURL}
	require.NoError(t, q.put(&shown, bufio.NewReader(strings.NewReader("\nhttp://broker\n  https://broker.example.org \n"))))
	assert.Equal(t, "https://broker.example.org", answer)
	assert.Equal(t, 3, strings.Count(shown.String(), "URL: "))
	assert.Contains(t, shown.String(), "write it as https://broker.example.org")

	q = question{text: "Name", answer: &answer, usual: "uksrc"}
	require.NoError(t, q.put(&shown, bufio.NewReader(strings.NewReader("\n"))))
	assert.Equal(t, "uksrc", answer)
	assert.ErrorContains(t, q.put(&shown, bufio.NewReader(strings.NewReader(""))), "the answers ended")
}

func TestCtrlCEndsAQuestion(t *testing.T) {
	keyboard, _ := io.Pipe()
	defer keyboard.Close()
	ctx, interrupt := context.WithCancel(t.Context())
	interrupt()
	assert.ErrorIs(t, question{}.put(io.Discard, bufio.NewReader(cli.Interruptible(ctx, keyboard))), context.Canceled)
}

// Scripts get the default; a person gets the recommendation.
func TestProofsOffIsProposedOnlyAtATerminal(t *testing.T) {
	var s answers
	all := questions(&s, invitation{})
	proofs := all[slices.IndexFunc(all, func(q question) bool { return q.flag == "proofs" })]
	require.NoError(t, ask(&cli.App{In: strings.NewReader("")}, t.Context(), []question{proofs}))
	assert.Empty(t, s.proofs)
	require.NoError(t, proofs.put(io.Discard, bufio.NewReader(strings.NewReader("no\n\n"))))
	assert.Equal(t, "off", s.proofs)
}

func TestAPersonIsProposedThatAMembersOnlyProposalPays(t *testing.T) {
	s := answers{proposals: "ska/{proposal}"}
	for _, q := range moneyQuestions(&s, invitation{}) {
		require.True(t, q.unless == nil || !q.unless(), q.flag)
		require.NoError(t, q.put(io.Discard, bufio.NewReader(strings.NewReader("\n"))))
	}
	assert.Equal(t, answers{proposals: "ska/{proposal}", payer: "proposal", personalUse: "unlimited"}, s)
}

func TestASiteWithSlurmIsAskedForItsDirectoryUntilItNamesOne(t *testing.T) {
	var s answers
	typed := bufio.NewReader(strings.NewReader("yes\n\n/lustre/starling\n"))
	for _, q := range machineQuestions(&s) {
		if q.unless == nil || !q.unless() {
			require.NoError(t, q.put(io.Discard, typed))
		}
	}
	assert.Equal(t, answers{slurm: "yes", shared: "/lustre/starling"}, s)
}
