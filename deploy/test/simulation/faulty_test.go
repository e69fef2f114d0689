package simulation

import (
	"fmt"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"go.etcd.io/bbolt"

	"starling/accounting"
	"starling/consensus/boltfile"
	"starling/consensus/entries"
	"starling/consensus/statedb"
	"starling/federation/identity"
	"starling/node/config"
)

// roles returns the leader of three sites, and the two followers.
func (f *federation) roles() (leader, first, second *site) {
	leader = f.leader()
	return leader, f.others(leader)[0], f.others(leader)[1]
}

// forge puts commands into the log over the site's own connection, past all checks of its node. It reports whether the
// log has taken them, to apply or to refuse them.
func (s *site) forge(leader *site, store entries.StoreID, first entries.Sequence, commands ...accounting.Command) bool {
	const askSubmit, answerDone = 1, 1
	group := entries.Group{Store: store, First: first}
	for _, c := range commands {
		data, err := accounting.Encode(c)
		require.NoError(s.f.t, err)
		group.Commands = append(group.Commands, data)
	}
	answer, err := s.forwarder.Forward(s.f.t.Context(), leader.name, entries.AppendGroup([]byte{askSubmit}, group))
	require.NoError(s.f.t, err)
	return answer[0] == answerDone
}

// belongings are a site's things in the record.
type belongings struct {
	site           accounting.NodeName
	ended, running accounting.HistoryEntry
	audit          accounting.AuditRecord
}

// lies returns commands of all types about them. Where a command names its own node, it names the given one.
func (b belongings) lies(liar, name accounting.NodeName) []accounting.Command {
	now, owner, period := accounting.At(time.Now()), accounting.User("carol"), b.running.Period
	id := fmt.Sprintf("01950000-0000-8000-8000-%x", identity.NodeName(liar).Tag())
	job, hash := b.running.Session, strings.Repeat("ab", 32)
	second := accounting.Quantity{Name: accounting.CoreSeconds, Unit: accounting.Seconds, Amount: 1e6}
	amounts, remark := []accounting.Quantity{second}, accounting.Remark{Reason: "forged", By: "olga", Time: now}
	first, after, _ := period.Semester()
	start, end, nothing := accounting.At(first), accounting.At(after), accounting.Quantity{Name: second.Name, Unit: second.Unit}
	b.audit.Node, b.audit.Count, b.audit.Until = name, 1000, now
	return []accounting.Command{
		accounting.ReportSilence{Node: liar, Silent: []accounting.NodeName{b.site}},
		accounting.RecordRemoval{Site: b.site},
		accounting.NoteSession{Session: job, Note: "forged"},
		accounting.MoveSession{Session: job, To: liar, Time: now},
		accounting.CloseSession{Session: job, Phase: "CANCELLED", Time: now},
		accounting.KeepSession{Custody: accounting.Custody{Session: job, Node: name, Owners: b.running.Owners, State: []byte("{}")}, Time: now},
		accounting.KeepSession{Custody: accounting.Custody{Session: accounting.SessionID(id), Hold: accounting.HoldID(job), Node: name, Owners: b.running.Owners, State: []byte("{}")}, Time: now},
		accounting.CloseSession{Session: accounting.SessionID(id), Phase: "FAILED", Time: now},
		accounting.EndSession{Session: job, Node: name, Phase: "FAILED"},
		accounting.ClearNotice{Session: job, Node: name},
		accounting.ExpireOutcomes{Node: name, Sessions: []accounting.SessionID{b.ended.Session}},
		accounting.TakeRequests{Node: name, Sessions: []accounting.SessionID{job, b.ended.Session}},

		accounting.OpenAttempt{Ref: accounting.Ref(id), Session: job, Attempt: 2, Node: name, Owners: b.running.Owners, Period: period, Time: now},
		accounting.RecordUpdates{Ref: b.running.HistoryRef, Updates: []accounting.Update{{Type: accounting.LogWritten, Key: "k", Time: now, Text: "forged"}}},
		accounting.AddNote{Ref: b.ended.HistoryRef, Key: "k", Time: now, Text: "forged"},
		accounting.StallAttempt{Ref: b.running.HistoryRef, Time: now},
		accounting.CompleteAttempt{Ref: b.running.HistoryRef, Time: now, Recorded: now, Outcome: accounting.Completed},
		accounting.PlaceHold{Hold: accounting.HoldID(id), Session: job, Node: name, Owners: b.running.Owners, Period: period, Estimate: amounts, Time: now},
		accounting.VoidHold{Hold: accounting.HoldID(job), Time: now},

		accounting.Allocate{ID: accounting.AdjustmentID(id), Node: name, Owner: owner, Period: period, Start: now, End: now + 1, Limit: accounting.Soft, Amount: second, Reason: "forged", By: "olga", Time: now},
		accounting.AllocateTable{ID: accounting.AdjustmentID(id), Node: name, Reason: "forged", By: "olga", Time: now, Rows: []accounting.AllocationRow{
			{Owner: owner, Period: period, Start: now, End: now + 1, Limit: accounting.Soft, Amount: second},
		}},
		accounting.EnrolOwner{Owner: accounting.Proposal("P-9"), Parent: accounting.Owner{Kind: accounting.KindProgramme, ID: "surveys"}, By: "olga", Time: now},
		accounting.Allocate{ID: accounting.AdjustmentID(id), Node: name, Owner: owner, Period: period, Start: start, End: end, Limit: accounting.Hard, Amount: nothing, State: accounting.Stopped, Reason: "forged", By: "olga", Time: now},
		accounting.AllocateTable{ID: accounting.AdjustmentID(id), Node: name, Reason: "forged", By: "olga", Time: now, Rows: []accounting.AllocationRow{
			{Owner: owner, Period: period, Start: start, End: end, Limit: accounting.Hard, Amount: nothing, State: accounting.Withdrawn},
		}},
		accounting.Approve{Motion: accounting.Motion{RequireGrants: new(true)}, Node: name, Alone: true, By: "olga", Time: now},
		accounting.GrantAllowance{Node: b.site, Owner: owner, Period: period, Number: 99, Least: second, Most: second, Time: now},
		accounting.ReturnAllowance{Node: b.site, Owner: owner, Period: period, Number: 100, Credited: second, Time: now},
		accounting.Correct{ID: accounting.AdjustmentID(id), Ref: b.ended.HistoryRef, Reason: "forged", By: "olga", Time: now},
		accounting.Credit{ID: accounting.AdjustmentID(id), Ref: b.ended.HistoryRef, Kind: accounting.EntryRefund, Amounts: amounts, Reason: "forged", By: "olga", Time: now},
		accounting.AnswerDispute{Ref: b.ended.HistoryRef, Remark: remark},
		accounting.OpenDispute{Ref: b.ended.HistoryRef, Remark: remark}, // in the place of the payer's

		accounting.RecordTariff{Node: b.site, Hash: "forged", Source: []byte("{}")},
		accounting.Pledge{Node: b.site, Period: period, Amounts: []accounting.Quantity{{Name: accounting.CoreSeconds, Unit: "h", Amount: 1}}, Time: now},
		accounting.RecordAudit{Records: []accounting.AuditRecord{b.audit}},
		accounting.ExpireAudit{Node: name, Records: []accounting.AuditKey{{Time: b.audit.Time, ID: string(b.audit.ID)}}},
		accounting.Approve{Motion: accounting.Motion{Grantors: &accounting.Grantors{Sites: []accounting.NodeName{liar}}}, Node: name, Alone: true, By: "olga", Time: now},
		accounting.RevokeCertificate{Node: b.site, Fingerprint: accounting.Fingerprint(hash), By: "olga", Time: now},
		accounting.ConfirmErasure{Node: b.site, Time: now},
		accounting.FinaliseUpgrade{Node: name, Time: now},
		accounting.BeginClosing{Period: period, Node: name, Time: now},
		accounting.SignClosing{Period: period, Began: now, Seal: accounting.Seal{SHA256: hash}, Signature: accounting.Signature{Node: name, Time: now, Certificate: []byte{1}, Value: []byte{1}}},
		accounting.CountLines{},
		accounting.AdvanceClosing{Period: period},
		accounting.CancelClosing{Period: period, Began: now},
	}
}

// rows returns all of a node's record, which is too small to be packed.
func (s *site) rows() map[string]string {
	rows, dir := map[string]string{}, filepath.Join(s.f.t.TempDir(), "data")
	s.copyData(dir)
	require.NoError(s.f.t, boltfile.Look(filepath.Join(dir, statedb.FileName), func(tx *bbolt.Tx) error {
		return tx.Bucket(statedb.StateBucket).ForEach(func(k, v []byte) error {
			rows[fmt.Sprintf("%q", k)] = string(v)
			return nil
		})
	}))
	require.NotEmpty(s.f.t, rows)
	return rows
}

func TestPromise17AFaultyNodeChangesNothingOfAnotherSite(t *testing.T) {
	simulate(t, 3, func(t *testing.T, f *federation) {
		leader, faulty, victim := f.roles()
		victim.do(operator, "allocate user:carol 100 core-hours --reason test")
		victim.do(operator, "allocate programme:surveys 100 core-hours --reason test")
		ended := victim.submit(carol, "--site %s -- sim first 5s", victim.name)
		victim.await(carol, ended, "COMPLETED")
		running := victim.submit(carol, "--site %s -- sim second 2m", victim.name)
		victim.await(carol, running, "RUNNING")
		history := list[accounting.HistoryEntry](victim, carol, "/history?consistency=strong", "history")
		victim.do(carol, "dispute %s --reason slow", history[1].HistoryRef)
		files := victim.do(carol, "files %s -o json", ended)
		things := belongings{accounting.NodeName(victim.name), history[1], history[0], list[accounting.AuditRecord](victim, operator, "/audit?node="+victim.name, "audit")[0]}
		require.True(t, victim.forge(leader, "honest", 1, accounting.CountLines{})) // any site may have the totals added up
		// The liar's own node may withdraw the forged report of silence, and a site's first report adds a row about itself.
		liar := accounting.NodeName(faulty.name)
		require.True(t, faulty.forge(leader, "first", 1, accounting.ReportSilence{Node: liar, Time: accounting.At(time.Now())}))
		time.Sleep(20 * time.Second)
		before := victim.rows()

		lies := slices.Concat(
			[]accounting.Command{accounting.ReportSilence{Node: accounting.NodeName(leader.name), Silent: []accounting.NodeName{things.site}}},
			things.lies(liar, liar), things.lies(liar, things.site))
		for _, name := range accounting.CommandTypes() {
			assert.True(t, slices.ContainsFunc(lies, func(c accounting.Command) bool { return accounting.TypeOf(c) == name }), "lies has no %s", name)
		}
		require.True(t, faulty.forge(leader, "forged", 1, lies...))
		time.Sleep(5 * time.Second)
		assert.Equal(t, before, victim.rows())

		leader.await(carol, running, "COMPLETED")
		assert.Len(t, f.starts("second"), 1)
		assert.Equal(t, files, victim.do(carol, "files %s -o json", ended))
		assert.Equal(t, f.starts("first")[0].result(), leader.do(carol, "logs %s", ended))
		for _, a := range victim.attempts() {
			assert.True(t, a.counts() && len(a.Charges) > 0, "%+v", a)
		}
	})
}

func TestPromise17NoNodeSendsFromAnothersOutbox(t *testing.T) {
	simulate(t, 3, func(t *testing.T, f *federation) {
		leader, faulty, victim := f.roles()
		require.True(t, victim.forge(leader, "outbox", 1, accounting.CountLines{}))
		require.False(t, faulty.forge(leader, "outbox", 2, accounting.CountLines{}))
		require.True(t, victim.forge(leader, "outbox", 2, accounting.CountLines{}))
	})
}

func TestPromise17ASiteThatTakesNoAssertionsTakesNoArrayFromTheRecord(t *testing.T) {
	simulate(t, 3, func(t *testing.T, f *federation) {
		array := f.c.submit(alice, "--array 1-3%%1 -- sim fit 1m")
		f.awaitStart("fit")
		f.settle()
		leader, _, _ := f.roles()
		move := accounting.MoveSession{Session: accounting.SessionID(array), To: "b", Reason: "forged", Time: accounting.At(time.Now())}
		require.True(t, f.c.forge(leader, "forged", 1, move))
		time.Sleep(5 * time.Minute)
		assert.NotContains(t, f.sitesOf("fit"), "b")
	}, withExchange, func(c *config.Config) {
		if c.Name == "c" {
			c.Auth.Delegation = "auto"
		}
	})
}
