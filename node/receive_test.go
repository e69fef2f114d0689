package node

import (
	"context"
	"crypto/sha256"
	"encoding/hex"
	"io"
	"os"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"starling/api/despatch"
	"starling/api/ivoa"
	"starling/consensus/consensustest"
	"starling/federation/identity"
	"starling/node/data/blob"
	"starling/node/problem"
	"starling/node/site"
)

// remote is a world in which one lent executor has taken up alice's session.
func remote(t *testing.T, retention time.Duration) (*world, *ivoa.Session, *despatch.Despatch) {
	return remoteOn(t, blob.Options{}, retention)
}

func remoteOn(t *testing.T, disk blob.Options, retention time.Duration) (*world, *ivoa.Session, *despatch.Despatch) {
	disk.Dir, disk.Space = consensustest.Dir(t), 1<<30
	sent, err := blob.Open(disk)
	require.NoError(t, err)
	w := onlyLent(t, func(o *site.Options) { o.Uploads, o.UploadRetention = sent, retention })
	e := w.lend()
	s := w.accepted(alice, request(1))
	d, _ := w.poll(e)
	require.NotNil(t, d)
	return w, s, d
}

func (w *world) send(caller identity.Caller, d *despatch.Despatch, fence uint64, role, name, text string, whole bool) (despatch.Received, error) {
	p := despatch.Piece{Role: role, Name: name}
	if whole {
		p.Bytes, p.SHA256 = int64(len(text)), sumOf(text)
	}
	return w.Dispatch.Receive(context.Background(), caller, ref(w.t, d), fence, p, strings.NewReader(text))
}

func sumOf(text string) string {
	sum := sha256.Sum256([]byte(text))
	return hex.EncodeToString(sum[:])
}

func contentOf(t *testing.T, content io.ReadCloser, err error) string {
	t.Helper()
	require.NoError(t, err)
	defer content.Close()
	text, err := io.ReadAll(content)
	require.NoError(t, err)
	return string(text)
}

// What an executor elsewhere has sent is read here, while it grows and after the
// end.
func TestSentFilesAreReadHere(t *testing.T) {
	inTime(t, func(t *testing.T) {
		w, s, d := remote(t, time.Hour)
		printed := func() string {
			content, _, err := w.Sessions.OpenOutput(context.Background(), alice, id(t, s), despatch.RoleStdout)
			return contentOf(t, content, err)
		}
		_, err := w.Dispatch.Report(context.Background(), robot, ref(t, d), despatch.Updates{Fence: d.Fence, Updates: []despatch.Update{
			{Key: "1", Type: despatch.FileSeen, File: &despatch.File{Name: "stdout", Role: despatch.RoleStdout}},
		}}, 0)
		require.NoError(t, err)
		assert.Empty(t, printed(), "nothing has come yet")
		_, err = w.send(robot, d, d.Fence, despatch.RoleStdout, "stdout", "one", false)
		require.NoError(t, err)
		assert.Equal(t, "one", printed())
		_, err = w.send(robot, d, d.Fence, despatch.RoleStdout, "stdout", "one two", true)
		require.NoError(t, err)
		_, err = w.send(robot, d, d.Fence, despatch.RoleOutput, "stdout", "a file of that name", true)
		require.NoError(t, err)
		done := completion(d, despatch.Completed)
		done.Files = []despatch.File{
			{Name: "stdout", Role: despatch.RoleStdout, Bytes: 7, SHA256: sumOf("one two")},
			{Name: "stdout", Bytes: 19, SHA256: sumOf("a file of that name")},
			{Name: "promised", Bytes: 3, SHA256: sumOf("abc")},
			{Name: "elsewhere", Location: "s3://bucket/x", Bytes: 3, SHA256: sumOf("abc")},
		}
		_, err = w.Dispatch.Complete(context.Background(), robot, ref(t, d), done)
		require.NoError(t, err)
		assert.Equal(t, "one two", printed())
		content, _, err := w.Sessions.OpenFile(context.Background(), alice, id(t, s), "stdout")
		assert.Equal(t, "a file of that name", contentOf(t, content, err))
		_, _, err = w.Sessions.OpenFile(context.Background(), alice, id(t, s), "promised")
		assert.Equal(t, problem.CodeGone, codeOf(err))
		_, _, err = w.Sessions.OpenFile(context.Background(), alice, id(t, s), "elsewhere")
		assert.Equal(t, problem.CodeNotFound, codeOf(err))
		_, _, err = w.Sessions.OpenFile(context.Background(), bob, id(t, s), "stdout")
		assert.Equal(t, problem.CodeNotFound, codeOf(err), "promise 8")
		_, err = w.send(robot, d, d.Fence, despatch.RoleOutput, "late", "x", true)
		assert.Equal(t, problem.CodeConflict, codeOf(err))
	})
}

// Promise 8: an executor that isn't built in can't have the node read its own
// disk, whatever location it names.
func TestPromise8AnExecutorsWordOpensNoFileOfTheNode(t *testing.T) {
	inTime(t, func(t *testing.T) {
		w, s, d := remote(t, time.Hour)
		secret := filepath.Join(w.dir, "of-another-session")
		require.NoError(t, os.WriteFile(secret, []byte("secret"), 0o600))
		done := completion(d, despatch.Completed)
		done.Files = []despatch.File{{Name: "mine", Location: "file://" + secret, Bytes: 6, SHA256: sumOf("secret")}}
		_, err := w.Dispatch.Complete(context.Background(), robot, ref(t, d), done)
		require.NoError(t, err)
		_, _, err = w.Sessions.OpenFile(context.Background(), alice, id(t, s), "mine")
		assert.Equal(t, problem.CodeNotFound, codeOf(err))
	})
}

func TestOnlyTheHolderOfAnAttemptSendsItsFiles(t *testing.T) {
	inTime(t, func(t *testing.T) {
		w, _, d := remote(t, time.Hour)
		for want, send := range map[problem.Code]func() error{
			problem.CodeNotFound: func() error { _, err := w.send(thief, d, d.Fence, "output", "a", "x", true); return err },
			problem.CodeConflict: func() error { _, err := w.send(robot, d, d.Fence+1, "output", "a", "x", true); return err },
			problem.CodeInvalid:  func() error { _, err := w.send(robot, d, d.Fence, "image", "a", "x", true); return err },
		} {
			assert.Equal(t, want, codeOf(send()))
		}
		assert.Zero(t, w.Broker.site.Uploads.Used())
	})
}

// Files that come over a slow line may come after the session's time; but the
// time that they have ends too.
func TestSavingMayTakeLongerThanTheSession(t *testing.T) {
	inTime(t, func(t *testing.T) {
		w, s, d := remote(t, time.Hour)
		told := func(kind, action string) despatch.UpdatesAnswer {
			answer, err := w.Dispatch.Report(context.Background(), robot, ref(t, d), despatch.Updates{Fence: d.Fence, Updates: []despatch.Update{
				{Key: kind + time.Now().String(), Type: kind, Action: action, Time: time.Now()},
			}}, 0)
			require.NoError(t, err)
			return answer
		}
		told(despatch.ActionStarted, "run")
		told(despatch.ActionCompleted, "run")
		began := time.Now()
		for told(despatch.Heartbeat, "").Stop == nil {
			_, err := w.send(robot, d, d.Fence, "output", "big", "", false)
			require.NoError(t, err)
			time.Sleep(20 * time.Second)
			synctest.Wait()
			require.Less(t, time.Since(began), 2*time.Hour, "it isn't stopped")
			assert.Equal(t, ivoa.SessionReleasing, w.session(s).Phase)
		}
		assert.Greater(t, time.Since(began), 59*time.Minute, "the job was for one")
	})
}

func TestPromise26AJobWaitsForResultsThatCannotBeSent(t *testing.T) {
	for _, cancelled := range []bool{false, true} {
		inTime(t, func(t *testing.T) {
			w, s, d := remote(t, time.Hour)
			report := func(kind, action, unsent string) despatch.UpdatesAnswer {
				answer, err := w.Dispatch.Report(t.Context(), robot, ref(t, d), despatch.Updates{Fence: d.Fence, Unsent: unsent, Updates: []despatch.Update{
					{Key: kind + time.Now().String(), Type: kind, Action: action, Time: time.Now()},
				}}, 0)
				require.NoError(t, err, "the attempt was given up")
				return answer
			}
			report(despatch.ActionStarted, "run", "")
			report(despatch.ActionCompleted, "run", "")
			const reason = "the proxy answered 413"
			for end := time.Now().Add(5 * time.Hour); time.Now().Before(end); time.Sleep(20 * time.Second) {
				report(despatch.Heartbeat, "", reason)
			}
			assert.Equal(t, ivoa.SessionReleasing, w.session(s).Phase)
			assert.Contains(t, w.allMessages(s), "its results wait at the executor: "+reason)
			assert.Contains(t, w.Warnings(), "1 job can't send its results: "+reason)
			if cancelled {
				_, err := w.update(alice, s, ivoa.SessionCancelled)
				require.NoError(t, err)
				assert.Equal(t, despatch.StopCancelled, report(despatch.Heartbeat, "", reason).Stop.Reason)
				return
			}
			_, err := w.Dispatch.Complete(t.Context(), robot, ref(t, d), completion(d, despatch.Completed))
			require.NoError(t, err)
			assert.Equal(t, ivoa.SessionCompleted, w.session(s).Phase)
			assert.NotContains(t, strings.Join(w.Warnings(), " "), reason)
		})
	}
}

// trickle is a line that takes a minute for each byte.
type trickle struct{ io.Reader }

func (l trickle) Read(p []byte) (int, error) {
	time.Sleep(time.Minute)
	return l.Reader.Read(p[:1])
}

func TestPromise24AStoppedJobMayTakeHoursToSendAResult(t *testing.T) {
	text := strings.Repeat("x", 100)
	for name, checksum := range map[string]string{"with a checksum": sumOf(text), "without one": ""} {
		t.Run(name, func(t *testing.T) {
			inTime(t, func(t *testing.T) {
				w, s, d := remote(t, 24*time.Hour)
				_, err := w.update(alice, s, ivoa.SessionCancelled)
				require.NoError(t, err)
				piece := despatch.Piece{Role: "output", Name: "saved", Bytes: int64(len(text)), SHA256: checksum}
				_, err = w.Dispatch.Receive(t.Context(), robot, ref(t, d), d.Fence, piece, trickle{strings.NewReader(text)})
				require.NoError(t, err)
				_, err = w.Dispatch.Complete(t.Context(), robot, ref(t, d), completion(d, despatch.Abandoned))
				assert.NoError(t, err, "the attempt was given up")
			})
		})
	}
}

func TestAJobWhoseTimeIsUpWaitsForRoomForAnHourOrUntilItIsCancelled(t *testing.T) {
	for name, want := range map[string]time.Duration{"left alone": time.Hour, "on a slow line": time.Hour, "cancelled": 20 * time.Minute} {
		t.Run(name, func(t *testing.T) {
			inTime(t, func(t *testing.T) {
				var free atomic.Uint64
				free.Store(1 << 40)
				disk := blob.Options{Reserve: 1, Free: func() (uint64, error) { return free.Load(), nil }}
				w, s, d := remoteOn(t, disk, 24*time.Hour)
				_, err := w.send(robot, d, d.Fence, "output", "saved", "half", false)
				require.NoError(t, err)
				free.Store(0)
				began := time.Now()
				for waits := true; waits && time.Since(began) < 5*time.Hour; time.Sleep(10 * time.Second) {
					if name == "cancelled" && time.Since(began) == want {
						_, err := w.update(alice, s, ivoa.SessionCancelled)
						require.NoError(t, err)
					}
					var body io.Reader = strings.NewReader("half and more")
					if name == "on a slow line" {
						body = trickle{body}
					}
					_, err = w.Dispatch.Receive(t.Context(), robot, ref(t, d), d.Fence, despatch.Piece{Role: "output", Name: "saved"}, body)
					waits = problem.Is(err, problem.CodeUnavailable)
				}
				assert.Error(t, err)
				assert.InDelta(t, want.Minutes(), time.Since(began).Minutes(), 10)
			})
		})
	}
}

func TestSentFilesAreSweptWhenTheyAreOld(t *testing.T) {
	inTime(t, func(t *testing.T) {
		const ago = -200 * 365 * 24 * time.Hour // a bubble's clock is behind the disk's
		w, _, d := remote(t, ago)
		_, err := w.send(robot, d, d.Fence, "output", "a", "text", true)
		require.NoError(t, err)
		w.sweepUploads(t.Context())
		assert.EqualValues(t, 4, w.Broker.site.Uploads.Used(), "it is in progress")
		_, err = w.Dispatch.Complete(context.Background(), robot, ref(t, d), completion(d, despatch.Completed))
		require.NoError(t, err)
		w.sweepUploads(t.Context())
		assert.Zero(t, w.Broker.site.Uploads.Used())
	})
}
