package store

import (
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"starling/accounting"
	"starling/api/ivoa"
	"starling/federation/identity"
)

func TestTheIndexTellsWhatASessionIs(t *testing.T) {
	code := 3
	s := &Session{ID: identity.UUID{1}, Phase: ivoa.SessionFailed, Carried: Carried{Part: Part{Of: identity.UUID{2}}}, Kind: "task", Name: "a\x00b", ExitCode: &code, Labels: map[string]string{"run": "7", "user": ""}}
	l := List(s)
	assert.Equal(t, ivoa.SessionFailed, l.Phase)
	assert.True(t, l.Part && l.Told)
	assert.Equal(t, "task a\x00b", l.Kind+" "+l.Name)
	assert.Equal(t, 3, *l.ExitCode)
	for _, wanted := range []map[string]string{nil, {"run": "7"}, {"run": ""}, {"run": "7", "user": ""}} {
		assert.True(t, l.HasLabels(wanted), wanted)
	}
	for _, other := range []map[string]string{{"run": "8"}, {"ru": ""}, {"run": "7", "x": ""}} {
		assert.False(t, l.HasLabels(other), other)
	}
}

// Of most sessions it has all that a row of a list says; of a series, that is in the session alone.
func TestTheIndexHasRows(t *testing.T) {
	s := &Session{Phase: ivoa.SessionRunning, Kind: "process", Name: "n", Summary: "sleep 5", Plan: Plan{Simulated: true}}
	l := List(s)
	assert.True(t, l.Row && l.Told && l.Simulated)
	assert.Equal(t, "process n sleep 5", l.Kind+" "+l.Name+" "+l.Summary)
	s.Array = new(Array)
	l = List(s)
	assert.True(t, l.Told)
	assert.False(t, l.Row)
}

func TestASummaryFitsIntoALine(t *testing.T) {
	assert.Equal(t, "alpine", Summary(&ivoa.DockerContainer{Image: &ivoa.DockerImage{Locations: []string{"alpine"}}}))
	assert.Equal(t, strings.Repeat("x", 99), Summary(&ivoa.Process{Command: []string{strings.Repeat("x", 99) + "é"}}), "no half letters")
}

// An older release has written no more than the phase, or nothing for rows.
func TestAnOlderIndexIsRead(t *testing.T) {
	l := listed(identity.UUID{}, append([]byte("RUNNING\x00"), "\x04task\x01n\x00"...), Listed{})
	assert.Equal(t, Listed{Phase: ivoa.SessionRunning, Told: true, Kind: "task", Name: "n", labels: []byte{}}, l)
	l = listed(identity.UUID{}, []byte("RUNNING/part"), Listed{})
	assert.Equal(t, Listed{Phase: ivoa.SessionRunning, Part: true}, l)
}

// Everybody's list has all sessions, the newest first, from wherever it is begun.
func TestTheSessionsOfAllUsersAreOneList(t *testing.T) {
	s, err := Open(Options{Path: filepath.Join(t.TempDir(), "sessions.db")})
	require.NoError(t, err)
	defer s.Close()
	owners := []string{"b", "", "a", "b", "ab", "\xff", "a", "a", "", "b"}
	require.NoError(t, s.Submit(func(tx *Tx) error {
		for i, owner := range owners {
			one := session(identity.UUID{byte(i) + 1})
			one.Owners.User.ID = accounting.OwnerID(owner)
			if err := tx.PutSession(one); err != nil {
				return err
			}
		}
		return nil
	}, nil).Wait())
	for before := range len(owners) + 2 {
		newest := len(owners)
		if before > 0 {
			newest = before - 1
		}
		require.NoError(t, s.View(func(tx *Tx) error {
			return tx.SessionsOf("", identity.UUID{byte(before)}, func(l Listed) (bool, error) {
				assert.Equal(t, identity.UUID{byte(newest)}, l.ID)
				newest--
				return true, nil
			})
		}))
		assert.Zero(t, newest)
	}
}

func BenchmarkLookThroughAHundredThousandTasks(b *testing.B) {
	entry := indexed(&Session{Phase: ivoa.SessionCompleted, Kind: ivoa.KindTask, Name: "snakejob.sort.7", Labels: map[string]string{"run": "7"}})
	require.NotEmpty(b, entry)
	other := map[string]string{"run": "8"}
	for b.Loop() {
		found, l := 0, Listed{}
		for range 100_000 {
			if l = listed(identity.UUID{}, entry, l); l.HasLabels(other) {
				found++
			}
		}
		assert.Zero(b, found)
	}
}
