package node

import (
	"context"
	"io"
	"net/url"
	"os"
	"path/filepath"
	"strconv"
	"syscall"
	"testing"
	"testing/synctest"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"starling/api/despatch"
	"starling/consensus/consensustest"
	"starling/federation/identity"
	"starling/node/broker/sessions"
	"starling/node/data/tree"
	"starling/node/engine"
	"starling/node/problem"
	"starling/node/site"
	"starling/node/store"
)

// worldWithArea returns a broker whose only area is a directory of that name in its own.
func worldWithArea(t *testing.T, name string) (w *world, area string) {
	w = newWorld(t, func(o *site.Options) {
		area = filepath.Join(o.Areas[0], name)
		o.Areas = []string{area}
	})
	return w, area
}

// Promise 8: files are served from the node's areas alone, whatever a location says,
// and none by way of a link: within an area it may lead to another's.
func TestPromise8OnlyFilesOfAnAreaAreServed(t *testing.T) {
	w, area := worldWithArea(t, "area")
	outside := consensustest.Dir(t)
	require.NoError(t, os.MkdirAll(filepath.Join(area, "in ner"), 0o700))
	write := func(path string) {
		require.NoError(t, os.WriteFile(path, []byte("text"), 0o600))
	}
	write(filepath.Join(area, "plain"))
	write(filepath.Join(area, "in ner", "100%.txt"))
	write(filepath.Join(outside, "secret"))
	write(area + "-beside")
	require.NoError(t, os.Symlink(filepath.Join(outside, "secret"), filepath.Join(area, "link")))
	require.NoError(t, os.Symlink(outside, filepath.Join(area, "dirlink")))
	require.NoError(t, os.Symlink("plain", filepath.Join(area, "inside")))
	require.NoError(t, os.Symlink("in ner", filepath.Join(area, "dirinside")))
	require.NoError(t, os.Symlink("loop", filepath.Join(area, "loop")))
	require.NoError(t, syscall.Mkfifo(filepath.Join(area, "pipe"), 0o600))

	at := func(parts ...string) string {
		return (&url.URL{Scheme: "file", Path: filepath.Join(append([]string{area}, parts...)...)}).String()
	}
	for location, want := range map[string]problem.Code{
		at("plain"):                                   "",
		at("in ner", "100%.txt"):                      "",
		at("gone"):                                    problem.CodeGone,
		at("plain", "below"):                          problem.CodeNotFound,
		at("inside"):                                  problem.CodeNotFound,
		at("dirinside", "100%.txt"):                   problem.CodeNotFound,
		at("link"):                                    problem.CodeNotFound,
		at("dirlink", "secret"):                       problem.CodeNotFound,
		at("loop"):                                    problem.CodeNotFound,
		at("pipe"):                                    problem.CodeNotFound,
		at("in ner"):                                  problem.CodeNotFound,
		"file://" + area:                              problem.CodeNotFound,
		"file://" + area + "/":                        problem.CodeNotFound,
		"file://" + area + "-beside":                  problem.CodeNotFound,
		"file://" + area + "/../area-beside":          problem.CodeNotFound,
		"file://" + area + "/%2e%2e/area-beside":      problem.CodeNotFound,
		"file://" + outside + "/secret":               problem.CodeNotFound,
		"file://elsewhere" + area + "/plain":          problem.CodeNotFound,
		"https://elsewhere.example" + area + "/plain": problem.CodeNotFound,
		"s3://bucket/plain":                           problem.CodeNotFound,
		area + "/plain":                               problem.CodeNotFound,
		"file:plain":                                  problem.CodeNotFound,
		"%zz":                                         problem.CodeNotFound,
		"":                                            problem.CodeNotFound,
	} {
		file, err := w.Sessions.OpenLocation(location)
		assert.Equal(t, want, codeOf(err), "%s: %v", location, err)
		if err != nil {
			continue
		}
		content, err := io.ReadAll(file)
		assert.NoError(t, err)
		assert.Equal(t, "text", string(content))
		assert.NoError(t, file.Close())
	}
}

// What is listed is served, and what isn't a file isn't listed.
func TestTheFilesListedAreThoseThatAreServed(t *testing.T) {
	inTime(t, func(t *testing.T) {
		w := newWorld(t)
		s := w.accepted(alice, request(1))
		empty, file, err := w.Sessions.OpenOutput(context.Background(), alice, id(t, s), despatch.RoleStdout)
		require.NoError(t, err, "nothing is printed yet")
		content, err := io.ReadAll(empty)
		require.NoError(t, err)
		assert.Empty(t, content)
		assert.True(t, file.Open)

		d := w.takeWork()
		require.NoError(t, os.WriteFile(filepath.Join(w.dir, "out"), []byte("so far"), 0o600))
		location := "file://" + filepath.Join(w.dir, "out")
		_, err = w.Dispatch.Report(context.Background(), builtIn, ref(t, d), despatch.Updates{Fence: d.Fence, Updates: []despatch.Update{
			{Key: "1", Type: despatch.FileSeen, File: &despatch.File{Name: "stdout", Role: despatch.RoleStdout, Location: location}},
			{Key: "2", Type: despatch.FileSeen, File: &despatch.File{Name: "a/b.fits", Role: despatch.RoleOutput, Location: location, Bytes: 6}},
			{Key: "3", Type: despatch.FileSeen, File: &despatch.File{Name: "c.fits", Location: location, Bytes: 6}},
		}}, 0)
		require.NoError(t, err)
		files, err := w.Files(context.Background(), alice, id(t, s))
		require.NoError(t, err)
		require.Len(t, files, 2)
		for _, f := range files {
			assert.True(t, f.Open)
			content, _, err := w.Sessions.OpenFile(context.Background(), alice, id(t, s), f.Name)
			require.NoError(t, err)
			require.NoError(t, content.Close())
		}
		_, _, err = w.Sessions.OpenFile(context.Background(), alice, id(t, s), "stdout")
		assert.Equal(t, problem.CodeNotFound, codeOf(err))
		printed, file, err := w.Sessions.OpenOutput(context.Background(), alice, id(t, s), despatch.RoleStdout)
		require.NoError(t, err)
		assert.True(t, file.Open)
		assert.Equal(t, d.HistoryRef, file.Attempt.String())
		require.NoError(t, printed.Close())
		_, err = w.complete(d, completion(d, despatch.Completed))
		require.NoError(t, err)
	})
}

// Promise 8: another's cursor leads to nothing of the other's.
func TestPromise8AnothersCursorIsOnlyAPlaceInMyList(t *testing.T) {
	inTime(t, func(t *testing.T) {
		w := newWorld(t)
		mine := w.offer(bob, request(1))
		w.offer(alice, request(1))
		w.offer(alice, request(1))
		first, err := w.Sessions.Sessions(context.Background(), alice, sessions.SessionFilter{}, "", 1)
		require.NoError(t, err)
		require.NotEmpty(t, first.Cursor)
		list, err := w.Sessions.Sessions(context.Background(), bob, sessions.SessionFilter{}, first.Cursor, 10)
		require.NoError(t, err)
		require.Len(t, list.Sessions, 1)
		assert.Equal(t, mine.UUID(), list.Sessions[0].UUID())
		assert.Empty(t, list.Cursor)
		_, err = w.Sessions.Sessions(context.Background(), bob, sessions.SessionFilter{}, "no cursor", 10)
		assert.Equal(t, problem.CodeInvalid, codeOf(err))
	})
}

// A reader that doesn't read is cut off, and finds the rest when it asks again.
func TestASlowReaderOfEventsIsCutOffAndMissesNoPhase(t *testing.T) {
	inTime(t, func(t *testing.T) {
		w := newWorld(t)
		s := w.accepted(alice, request(1))
		stream, err := w.Sessions.Events(context.Background(), alice, id(t, s), 0)
		require.NoError(t, err)
		d := w.takeWork()
		updates := despatch.Updates{Fence: d.Fence}
		for i := range 2 * engine.EventBuffer {
			updates.Updates = append(updates.Updates, despatch.Update{Key: strconv.Itoa(i), Type: despatch.LogLine, Message: "line"})
		}
		_, err = w.Dispatch.Report(context.Background(), builtIn, ref(t, d), updates, 0)
		require.NoError(t, err)
		_, err = w.complete(d, completion(d, despatch.Completed))
		require.NoError(t, err)
		var last uint64
		for e := range stream {
			last = max(last, e.Seq)
		}
		rest, err := w.Sessions.Events(context.Background(), alice, id(t, s), last)
		require.NoError(t, err)
		var end engine.Event
		for e := range rest {
			assert.Greater(t, e.Seq, last)
			end = e
		}
		assert.EqualValues(t, "COMPLETED", end.Phase)
		synctest.Wait()
		assert.Zero(t, w.site.Hub.Count())
	})
}

func TestOfferedCostsHaveUnits(t *testing.T) {
	inTime(t, func(t *testing.T) {
		w := newWorld(t)
		var units []string
		for _, c := range w.offer(alice, request(1)).Costs {
			units = append(units, c.Cost().Description)
		}
		assert.Equal(t, []string{"EUR", "kWh", "kg"}, units)
	})
}

// Who sees everybody's sessions sees whose they are; nobody else is told.
func TestWhoseASessionIsIsToldToWhoSeesAll(t *testing.T) {
	inTime(t, func(t *testing.T) {
		w := newWorld(t)
		s := w.offer(alice, request(1))
		whose := func(caller identity.Caller) string {
			list, err := w.Sessions.Sessions(context.Background(), caller, sessions.SessionFilter{}, "", 10)
			require.NoError(t, err)
			one, err := w.Sessions.Session(context.Background(), caller, id(t, s))
			require.NoError(t, err)
			require.Len(t, list.Sessions, 1)
			assert.Equal(t, one.Meta.Messages, list.Sessions[0].Meta.Messages)
			if m := one.Meta.Messages[0]; m.Kind == store.MessageUser {
				return m.Values["user"]
			}
			return ""
		}
		assert.Equal(t, "alice", whose(operator))
		assert.Equal(t, "alice", whose(auditor))
		assert.Empty(t, whose(alice))
	})
}

func TestFilesAreFoundWhereTheDataDirectoryWasMovedTo(t *testing.T) {
	w, area := worldWithArea(t, "work")
	require.NoError(t, os.MkdirAll(filepath.Join(area, "attempt", "output"), 0o700))
	require.NoError(t, os.WriteFile(filepath.Join(area, "attempt", "output", "table"), []byte("text"), 0o600))
	for _, old := range []string{"/old/starling", "/old/work/of/starling", "/work"} {
		file, err := w.Sessions.OpenLocation("file://" + old + "/work/attempt/output/table")
		require.NoError(t, err, old)
		require.NoError(t, file.Close())
	}
	_, err := w.Sessions.OpenLocation("file:///old/work/attempt/output/other")
	assert.Equal(t, problem.CodeNotFound, codeOf(err))
}

// Files lists all files of an attempt.
func (b *Broker) Files(ctx context.Context, caller identity.Caller, id identity.UUID, attempt ...identity.UUID) ([]sessions.File, error) {
	all, err := b.Sessions.ListFiles(ctx, caller, id, "", tree.MaxEntries, attempt...)
	files := []sessions.File{}
	for _, e := range all.Entries {
		if e.Kind == tree.File {
			files = append(files, sessions.File{File: despatch.File{Name: e.Name(), Bytes: e.Size, SHA256: e.SHA256, Role: despatch.RoleOutput}, Open: all.Open && e.SHA256 == ""})
		}
	}
	return files, err
}
