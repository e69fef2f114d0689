package node

import (
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"starling/api/despatch"
	"starling/api/ivoa"
	"starling/federation/identity"
	"starling/node/broker/sessions"
	"starling/node/store"
)

// Rows say the same as whole sessions, as far as a table goes, whether the index knows it or an older
// release has written the session.
func TestRowsSayWhatATableShows(t *testing.T) {
	inTime(t, func(t *testing.T) {
		w := newWorld(t)
		w.accepted(alice, request(1))
		repeated := w.accepted(alice, request(1))
		require.NoError(t, w.options.Store.Submit(func(tx *store.Tx) error {
			id, err := identity.ParseUUID(repeated.UUID())
			require.NoError(t, err)
			s, err := tx.Session(id)
			require.NoError(t, err)
			s.Summary = ""
			return tx.PutSession(s)
		}, nil).Wait())
		for _, caller := range []identity.Caller{alice, operator} {
			rows, err := w.Sessions.Sessions(t.Context(), caller, sessions.SessionFilter{Rows: true}, "", 10)
			require.NoError(t, err)
			whole, err := w.Sessions.Sessions(t.Context(), caller, sessions.SessionFilter{}, "", 10)
			require.NoError(t, err)
			require.Len(t, rows.Sessions, len(whole.Sessions))
			for i, row := range rows.Sessions {
				s := whole.Sessions[i]
				assert.Equal(t, s.UUID()+s.Name()+string(s.Phase), row.UUID()+row.Name()+string(row.Phase))
				assert.Equal(t, ivoa.Summary(s.Executable), row.Summary)
				assert.WithinDuration(t, s.Meta.Created.Time, row.Meta.Created.Time, time.Second)
				assert.Equal(t, valueOf(s, "site"), valueOf(row, "site"))
				assert.Equal(t, valueOf(s, "user"), valueOf(row, "user"))
				assert.Nil(t, row.Executable)
				for _, m := range row.Meta.Messages {
					assert.True(t, m.Text != "" && !m.Time.IsZero(), "other nodes leave out what isn't whole")
				}
			}
		}
	})
}

// The index doesn't know whose part a session is.
func TestRowsOfOneArrayAreNotThoseOfOthers(t *testing.T) {
	inTime(t, func(t *testing.T) {
		w := newWorld(t)
		first, second := w.submitted(alice, request(1, array("1-3"))), w.submitted(alice, request(1, array("1-2")))
		w.work(all(despatch.Completed))
		for s, runs := range map[*ivoa.Session]int{first: 3, second: 2} {
			for _, filter := range []sessions.SessionFilter{{Rows: true}, {Brief: true}, {}} {
				filter.PartOf, filter.Phases = id(t, s), []ivoa.SessionPhase{ivoa.SessionCompleted}
				page, err := w.Sessions.Sessions(t.Context(), alice, filter, "", 0)
				require.NoError(t, err)
				assert.Len(t, page.Sessions, runs, "%+v", filter)
			}
		}
	})
}

// valueOf is what the messages of a session say first of something.
func valueOf(s *ivoa.Session, name string) string {
	for _, m := range s.Meta.Messages {
		if value := m.Values[name]; value != "" {
			return value
		}
	}
	return ""
}
