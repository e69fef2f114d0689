package node

import (
	"context"
	"encoding/json/v2"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"starling/accounting"
	"starling/api/despatch"
	"starling/api/ivoa"
	"starling/node/broker/dispatch"
	"starling/node/broker/sessions"
	"starling/node/problem"
)

// A session with thousands of files is not written anew, with all of them, for
// each of its reports; and a crash forgets none.
func TestFilesAreNoPartOfASessionsRecord(t *testing.T) {
	inTime(t, func(t *testing.T) {
		w := newWorld(t)
		s := w.accepted(alice, request(1))
		d := w.takeWork()
		size := func() int {
			stored, err := w.Sessions.Stored(alice, sessions.ToRead, id(t, s))
			require.NoError(t, err)
			text, err := json.Marshal(stored)
			require.NoError(t, err)
			return len(text)
		}
		before := size()
		const reports, each = 5, 500
		for r := range reports {
			var updates []despatch.Update
			for i := range each {
				updates = append(updates, despatch.Update{Key: fmt.Sprintf("%d-%d", r, i), Type: despatch.FileSeen,
					File: &despatch.File{Name: fmt.Sprintf("f%d-%d", r, i), Bytes: 1}})
			}
			_, err := w.Dispatch.Report(context.Background(), builtIn, ref(t, d), despatch.Updates{Fence: d.Fence, Updates: updates}, 0)
			require.NoError(t, err)
		}
		assert.Equal(t, before, size())
		w.crash()
		files, err := w.Files(context.Background(), alice, id(t, s))
		require.NoError(t, err)
		assert.Len(t, files, reports*each)

		// What is known of a file is replaced, not added, and of another attempt's
		// files nothing is left.
		done := abandoned(d, 0)
		done.Files = []despatch.File{{Name: "f0-0", Bytes: 7, Role: despatch.RoleOutput}}
		_, err = w.complete(d, done)
		require.NoError(t, err)
		files, err = w.Files(context.Background(), alice, id(t, s))
		require.NoError(t, err)
		require.Len(t, files, reports*each)
		assert.EqualValues(t, 7, files[0].Bytes)
		w.register()
		w.takeWork()
		files, err = w.Files(context.Background(), alice, id(t, s))
		require.NoError(t, err)
		assert.Empty(t, files)
	})
}

// What executors are told of the bounds of the record, in package despatch, is so.
func TestWhatMayBeReportedIsWhatIsRecorded(t *testing.T) {
	recorded := func(u accounting.Update) error {
		u.Key = "k"
		return accounting.RecordUpdates{Ref: dispatch.SomeRef, Updates: []accounting.Update{u}}.Validate()
	}
	for _, f := range []despatch.File{
		{Name: "a"}, {Name: "é \\ \u00ad"}, {Name: ""}, {Name: "tab\t"}, {Name: "\u0085"}, {Name: "\xe9"},
		{Name: strings.Repeat("a", despatch.MaxName)}, {Name: strings.Repeat("a", despatch.MaxName+1)},
		{Name: "a", Location: strings.Repeat("a", despatch.MaxName)}, {Name: "a", Location: strings.Repeat("a", despatch.MaxName+1)},
	} {
		listed := dispatch.RecordedFile(f)
		err := recorded(accounting.Update{Type: accounting.FileMade, File: &listed})
		assert.Equal(t, err == nil, f.Check() == nil, "%.20q: %v, %v", f.Name, err, f.Check())
	}
	for _, text := range []string{"", "a\tb", "\xe9", strings.Repeat("é", 5000), strings.Repeat("\xe9", 5000), "a" + strings.Repeat("é", 5000)} {
		text = despatch.Clip(text, despatch.MaxText)
		assert.NoError(t, recorded(accounting.Update{Type: accounting.LogWritten, Text: text}))
	}
	assert.Error(t, recorded(accounting.Update{Type: accounting.LogWritten, Text: strings.Repeat("a", despatch.MaxText+1)}))
}

// Promise 2: what one executor says shuts the store for nobody, and its work is recorded
// once it has said it in less.
func TestPromise2AReportThatCannotBeStoredIsRefusedAndNothingElse(t *testing.T) {
	described := func(n int, letter string) func(*despatch.Completion) {
		return func(c *despatch.Completion) {
			for i := range n {
				c.Quality = append(c.Quality, despatch.Quality{ID: fmt.Sprint(i), Description: strings.Repeat(letter, 4000)})
			}
		}
	}
	odd := despatch.File{Name: "a", Role: strings.Repeat("r", 33_000)}
	for name, edit := range map[string]func(*despatch.Completion){
		"a role that is none":         func(c *despatch.Completion) { c.Files = []despatch.File{odd} },
		"more than a command takes":   described(70, "q"),
		"no room for what is charged": described(33, "q"),
		"more once it is encoded":     described(11, "\x01"),
	} {
		t.Run(name, func(t *testing.T) {
			inTime(t, func(t *testing.T) {
				w := newWorld(t)
				s := w.accepted(alice, request(1))
				d := w.takeWork()
				done := completion(d, despatch.Completed)
				edit(&done)
				_, err := w.complete(d, done)
				assert.Equal(t, problem.CodeInvalid, codeOf(err), "%v", err)
				assert.Empty(t, w.Ready())
				done = completion(d, despatch.Completed)
				described(30, "q")(&done)
				_, err = w.complete(d, done)
				require.NoError(t, err)
				assert.Equal(t, ivoa.SessionCompleted, w.session(s).Phase)
				require.Len(t, w.charged(alice), 3)
				w.audit()
			})
		})
	}
	t.Run("an update", func(t *testing.T) {
		inTime(t, func(t *testing.T) {
			w := newWorld(t)
			w.accepted(alice, request(1))
			d := w.takeWork()
			for _, u := range []despatch.Update{
				{Key: "1", Type: despatch.FileSeen, File: &odd},
				{Key: "2", Type: despatch.ExposureTaken, Exposure: &despatch.Exposure{ID: "e", Files: []despatch.File{odd}}},
			} {
				_, err := w.Dispatch.Report(context.Background(), builtIn, ref(t, d), despatch.Updates{Fence: d.Fence, Updates: []despatch.Update{u}}, 0)
				assert.Equal(t, problem.CodeInvalid, codeOf(err), "%v", err)
				assert.Empty(t, w.Ready())
			}
		})
	})
}

// Promise 7: however much an attempt has reported, it can be cancelled and can end.
func TestPromise7AnAttemptThatReportsWithoutEndIsStoppedAndEnds(t *testing.T) {
	inTime(t, func(t *testing.T) {
		w := newWorld(t)
		s := w.accepted(alice, request(1))
		d := w.takeWork()
		release := w.hold()
		for i := range uint64(dispatch.MaxUpdates - 2) {
			w.Dispatch.Attempts(w.tx)[ref(t, d)].Seen[i] = struct{}{}
		}
		release()
		report := func(updates ...despatch.Update) despatch.UpdatesAnswer {
			for i := range updates {
				updates[i].Time = time.Now()
			}
			answer, err := w.Dispatch.Report(context.Background(), builtIn, ref(t, d), despatch.Updates{Fence: d.Fence, Updates: updates}, 0)
			require.NoError(t, err)
			return answer
		}
		for i := range 5 {
			report(despatch.Update{Key: fmt.Sprint(i), Type: despatch.LogLine, Message: fmt.Sprint("line ", i)})
		}
		file := despatch.File{Name: "a", Role: despatch.RoleOutput}
		report(despatch.Update{Key: "run", Type: despatch.ActionStarted, Action: "run"}, despatch.Update{Key: "a", Type: despatch.FileSeen, File: &file})
		assert.Equal(t, ivoa.SessionRunning, w.session(s).Phase, "it goes on")
		files, err := w.Files(context.Background(), alice, id(t, s))
		require.NoError(t, err)
		assert.Len(t, files, 1)

		updates, _, err := w.Record.Updates(context.Background(), alice, nil, ref(t, d), "", 100)
		require.NoError(t, err)
		var log []string
		for _, u := range updates {
			if u.Type == accounting.LogWritten {
				log = append(log, u.Text)
			}
		}
		assert.Equal(t, []string{"line 0", "line 1", "this attempt has sent 100000 reports, so further log lines are not kept"}, log)

		_, err = w.update(alice, s, ivoa.SessionCancelled)
		require.NoError(t, err)
		require.NotNil(t, report(despatch.Update{Key: "more", Type: despatch.LogLine}).Stop)
		_, err = w.complete(d, completion(d, despatch.Abandoned))
		require.NoError(t, err)
		assert.EqualValues(t, 8, w.freeCores())
	})
}
