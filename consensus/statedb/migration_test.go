package statedb

import (
	"compress/gzip"
	"encoding/json"
	"io"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"starling/accounting"
	"starling/accounting/ledger"
	"starling/consensus/consensustest"
	"starling/consensus/entries"
)

// In testdata, each release has written a state.db and answered GET /statements from it: for alice, who works for
// proposal P-7, for that proposal, and for bob. There are corrections, refunds, and pending and voided holds.
func TestPromise13StatementsOfEarlierReleasesStayTheSameToTheDigit(t *testing.T) {
	for _, release := range []string{"format1", "format2"} {
		t.Run(release, func(t *testing.T) {
			dir := consensustest.Dir(t)
			unzip(t, filepath.Join("testdata", release, FileName+".gz"), filepath.Join(dir, FileName))
			statements, err := os.ReadFile(filepath.Join("testdata", release, "statements.jsonl"))
			require.NoError(t, err)
			f := openState(t, dir)
			defer func() { require.NoError(t, f.Close()) }()
			same := func(when string, members ...string) {
				require.NoError(t, f.Read(t.Context(), func(view accounting.View) error {
					for old := range strings.Lines(string(statements)) {
						compareStatement(t, view, old, when, members)
					}
					return ledger.Audit(view)
				}))
			}
			var last entries.Sequence
			apply := func(c accounting.Command) {
				data, err := accounting.Encode(c)
				require.NoError(t, err)
				last++
				done, err := f.Apply("new", []entries.Record{{Sequence: last, Command: data}})
				require.NoError(t, err)
				require.Empty(t, done.Rejected)
			}

			same("as they were written", "totals", "sessions")
			apply(accounting.CountLines{})
			same("with running totals", "totals", "sessions")
			require.NoError(t, f.Pack(t.Context()))
			require.NoError(t, f.Close())
			f = openState(t, dir)
			same("packed", "totals", "sessions")

			const later = accounting.Instant(1_900_000_000_000)
			apply(accounting.BeginClosing{Period: "2026B", Node: "old", Time: later})
			apply(accounting.SignClosing{
				Period: "2026B", Began: later, Seal: accounting.Seal{SHA256: strings.Repeat("0", 64)},
				Signature: accounting.Signature{Node: "old", Time: later, Certificate: []byte("c"), Value: []byte("v")},
			})
			for range 3 { // attempts, holds, entries
				apply(accounting.AdvanceClosing{Period: "2026B"})
			}
			same("closed", "totals")
			require.NoError(t, f.Read(t.Context(), func(view accounting.View) error {
				closings, err := ledger.Closings(view, "")
				assert.Equal(t, accounting.Closed, closings[0].State)
				assert.EqualValues(t, 7, closings[0].Removed)
				return err
			}))
		})
	}
}

func compareStatement(t *testing.T, view accounting.View, old, when string, members []string) {
	var was, is map[string]json.RawMessage
	var owner accounting.Owner
	require.NoError(t, json.Unmarshal([]byte(old), &was))
	require.NoError(t, json.Unmarshal(was["owner"], &owner))
	statement, err := ledger.MakeStatement(view, accounting.StatementFilter{Caller: accounting.Everyone(), Owner: owner, Period: "2026B"}, "", 0)
	require.NoError(t, err)
	text, err := accounting.EncodeJSON(statement)
	require.NoError(t, err)
	require.NoError(t, json.Unmarshal(text, &is))
	require.NotEmpty(t, was["totals"])
	for _, member := range append(members, "budgets") {
		assert.Equal(t, string(was[member]), string(is[member]), "%s of %s, %s", member, owner, when)
	}
}

func unzip(t *testing.T, from, to string) {
	file, err := os.Open(from)
	require.NoError(t, err)
	defer file.Close()
	plain, err := gzip.NewReader(file)
	require.NoError(t, err)
	content, err := io.ReadAll(plain)
	require.NoError(t, err)
	require.NoError(t, os.WriteFile(to, content, 0o600))
}
