package node

import (
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"starling/accounting"
	"starling/api/submit"
	"starling/federation/identity"
	"starling/node/broker/offers"
)

func TestAStatementNamesAWaitingJobOnlyForItsOwner(t *testing.T) {
	inTime(t, func(t *testing.T) {
		w := newWorld(t)
		owner, colleague := alice, bob
		owner.Proposal, owner.Proposals, colleague.Proposals = "P-7", []string{"P-7"}, []string{"P-7"}
		w.submitted(owner, request(1))
		filter := accounting.StatementFilter{Owner: accounting.Proposal("P-7"), Parents: true}
		hers, err := w.Record.Statement(t.Context(), owner, nil, filter, "", 0)
		require.NoError(t, err)
		require.Len(t, hers.Sessions, 1)
		assert.NotEmpty(t, hers.Sessions[0].Name)
		for _, other := range []identity.Caller{colleague, auditor} {
			his, err := w.Record.Statement(t.Context(), other, nil, filter, "", 0)
			require.NoError(t, err)
			assert.Empty(t, his.Sessions[0].Name, other.User)
		}
	})
}

func TestPromise8AStatementNamesAnEndedJobToColleaguesOnlyIfItIsShared(t *testing.T) {
	for isShared, forColleague := range map[bool]string{false: "", true: "target"} {
		inTime(t, func(t *testing.T) {
			w := newWorld(t)
			owner, colleague := alice, bob
			owner.Proposal, owner.Proposals, colleague.Proposals = "P-7", []string{"P-7"}, []string{"P-7"}
			req := request(1)
			req.Executable.Base().NeedMeta().Name = "target"
			w.submittedWith(owner, req, offers.Asking{Options: submit.Options{Shared: isShared}})
			w.completeNext()
			var names []string
			for _, reader := range []identity.Caller{owner, auditor, colleague} {
				s, err := w.Record.Statement(t.Context(), reader, nil, accounting.StatementFilter{Owner: accounting.Proposal("P-7")}, "", 0)
				require.NoError(t, err)
				require.Len(t, s.Sessions, 1)
				names = append(names, s.Sessions[0].Name)
			}
			assert.Equal(t, []string{"target", "target", forColleague}, names)
		})
	}
}
