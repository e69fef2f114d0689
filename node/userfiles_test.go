package node

import (
	"context"
	"net/http"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"starling/api/despatch"
	"starling/api/ivoa"
	"starling/consensus/consensustest"
	"starling/federation/fanout"
	"starling/federation/identity"
	"starling/node/config"
	"starling/node/data/blob"
	"starling/node/problem"
	"starling/node/site"
)

func TestAnOperatorHearsThatFilesAreRefused(t *testing.T) {
	free := uint64(10)
	files, err := blob.Open(blob.Options{Dir: consensustest.Dir(t), Space: 50, Reserve: 10, Free: func() (uint64, error) { return free, nil }})
	require.NoError(t, err)
	w := newWorld(t, func(o *site.Options) { o.UserFiles = files })
	assert.Empty(t, w.Warnings())
	free = 9
	require.Len(t, w.Warnings(), 1)
	assert.Contains(t, w.Warnings()[0], "files of users and executors are refused")
}

// withUserFiles has a node take files of up to ten bytes, and twenty of each user.
func withUserFiles(t *testing.T) func(*site.Options) {
	files, err := blob.Open(blob.Options{Dir: consensustest.Dir(t), Space: 1 << 20})
	require.NoError(t, err)
	return func(o *site.Options) {
		o.UserFiles, o.UserFileLimits = files, config.UserFiles{Largest: 10, PerUser: 20}
	}
}

func (w *world) sendOwn(caller identity.Caller, text string) error {
	_, err := w.Staging.Send(caller, despatch.Piece{SHA256: sumOf(text), Bytes: int64(len(text))}, strings.NewReader(text))
	return err
}

func TestPromise8WhatAUserSendsIsHersAlone(t *testing.T) {
	inTime(t, func(t *testing.T) {
		w := newWorld(t, withUserFiles(t))
		require.NoError(t, w.sendOwn(alice, "hers"))
		content, err := w.Staging.Sent(alice, sumOf("hers"))
		assert.Equal(t, "hers", contentOf(t, content, err))
		_, err = w.Staging.Sent(bob, sumOf("hers"))
		assert.Equal(t, problem.CodeNotFound, codeOf(err))

		assert.Equal(t, problem.CodeTooLarge, codeOf(w.sendOwn(alice, "eleven byte")))
		require.NoError(t, w.sendOwn(alice, "ten bytes."))
		assert.Equal(t, problem.CodeTooLarge, codeOf(w.sendOwn(alice, "no room")))
		require.NoError(t, w.sendOwn(bob, "no room"))
	})
}

// Another node reads a file for a session of its owner's that it has accepted, as the
// record says, and for as long as that isn't over.
func TestPromise8ANodeLendsFilesForSessionsOfTheirOwnersOnly(t *testing.T) {
	inTime(t, func(t *testing.T) {
		w := newWorld(t, withUserFiles(t))
		require.NoError(t, w.sendOwn(alice, "hers"))
		lend := func(to identity.NodeName, s *ivoa.Session) error {
			file, err := w.Staging.Lend(context.Background(), to, fanout.SentFile{Hold: s.UUID(), SHA256: sumOf("hers")})
			if err == nil {
				require.NoError(t, file.Close())
			}
			return err
		}
		hers, his := w.accepted(alice, request(1)), w.accepted(bob, request(1))
		require.NoError(t, lend(w.options.Name, hers))
		require.Error(t, lend("mallory", hers), "the job is another node's")
		require.Error(t, lend("", hers))
		require.Error(t, lend(w.options.Name, his), "the file isn't his")
		_, err := w.update(alice, hers, ivoa.SessionCancelled)
		require.NoError(t, err)
		require.Error(t, lend(w.options.Name, hers), "the job has ended")
	})
}

func TestAFileThatWasNotSentIsMissedAtTheAsk(t *testing.T) {
	inTime(t, func(t *testing.T) {
		w := newWorld(t, withUserFiles(t))
		ask := func(node, text string) string {
			req := request(1)
			d := &ivoa.SimpleDataResource{Location: ivoa.SentFile{Node: node, SHA256: sumOf(text), Name: "fit.py"}.Location()}
			d.Kind = ivoa.KindSimpleData
			req.Data = append(req.Data, d)
			set := w.ask(alice, req)
			var said []string
			for _, m := range set.Meta.Messages {
				said = append(said, m.Text)
			}
			return strings.Join(said, "\n")
		}
		assert.Contains(t, ask(string(w.options.Name), "hers"), "file fit.py is not at "+string(w.options.Name))
		assert.Contains(t, ask("elsewhere", "hers"), "not in this federation")
		require.NoError(t, w.sendOwn(alice, "hers"))
		assert.NotContains(t, ask(string(w.options.Name), "hers"), "fit.py")
	})
}

// withFilesFromA has executors at b that stage what users have sent to a, which lends it as
// lend does.
func withFilesFromA(t *testing.T, lend http.HandlerFunc) (a, b *world) {
	f := newField(t, []identity.NodeName{"a", "b"})
	for _, w := range f.worlds {
		withUserFiles(t)(&w.options)
		w.stop()
		w.start()
	}
	a, b = f.worlds["a"], f.worlds["b"]
	f.lie("a", func(w http.ResponseWriter, r *http.Request) bool { // whose record is its own here
		if r.URL.Path != fanout.SentPath {
			return false
		}
		lend(w, r)
		return true
	})
	_, _, err := b.Dispatch.Register(context.Background(), builtIn, despatch.Registration{
		Name: "process", Kinds: testKinds, Schemes: []string{despatch.SchemeSent}, Capacity: despatch.Capacity{Cores: 8, Memory: 16, Storage: 100},
	})
	require.NoError(t, err)
	return a, b
}

// nextWeek asks for a start then, with a file that was sent to a.
func nextWeek(text string, later time.Duration) func(*ivoa.ExecutionRequest) {
	return func(req *ivoa.ExecutionRequest) {
		d := &ivoa.SimpleDataResource{Location: ivoa.SentFile{Node: "a", SHA256: sumOf(text), Name: "fit.py"}.Location()}
		d.Kind = ivoa.KindSimpleData
		req.Data = append(req.Data, d)
		req.Schedule.Requested.Start = time.Now().Add(7*24*time.Hour+later).UTC().Format(time.RFC3339) + "/PT1H"
	}
}

// A session that is booked for next week has its files by then, whatever becomes of the
// node that they were sent to, and however far they had come before a crash.
func TestFilesComeToWhereASessionIsBookedLongBeforeItStarts(t *testing.T) {
	for _, there := range []string{"", "he", "hers"} {
		inTime(t, func(t *testing.T) {
			var a, b *world
			a, b = withFilesFromA(t, func(w http.ResponseWriter, r *http.Request) {
				file, err := a.Staging.Sent(alice, r.URL.Query().Get("sha256"))
				require.NoError(t, err)
				defer file.Close()
				http.ServeContent(w, r, "", time.Time{}, file)
			})
			require.NoError(t, a.sendOwn(alice, "hers"))
			if there != "" {
				_, err := b.options.UserFiles.Put(blob.OfUser(alice.User, sumOf("hers")), blob.Piece{Body: strings.NewReader(there), Limit: 10})
				require.NoError(t, err)
			}
			s := b.accepted(alice, request(1, nextWeek("hers", 0)))
			time.Sleep(2 * time.Minute)
			content, err := b.Staging.Sent(alice, sumOf("hers"))
			assert.Equal(t, "hers", contentOf(t, content, err), s.UUID())
		})
	}
}

func TestFilesThatDoNotComeDelayNothingElse(t *testing.T) {
	inTime(t, func(t *testing.T) {
		_, b := withFilesFromA(t, func(_ http.ResponseWriter, r *http.Request) { <-r.Context().Done() })
		for n := range 20 {
			b.accepted(alice, request(1, nextWeek(strconv.Itoa(n), time.Duration(n)*time.Hour)))
		}
		began := time.Now()
		b.Staging.Sweep(context.Background())
		assert.Less(t, time.Since(began), 5*time.Second)
	})
}
