package node

import (
	"context"
	"crypto/x509"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"path"
	"path/filepath"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"starling/accounting"
	"starling/api/despatch"
	"starling/api/ivoa"
	"starling/consensus/consensustest"
	"starling/federation/digest"
	"starling/federation/fanout"
	"starling/federation/identity"
	"starling/node/config"
	"starling/node/credentials"
	"starling/node/data/catalogue/s3/s3test"
	"starling/node/site"
)

// withResults has a node with homes that sends results, also into its own network.
func withResults(o *site.Options) {
	o.Home = filepath.Join(o.Areas[0], "home")
	o.UserFileLimits = config.UserFiles{Largest: config.GiB, PerUser: config.GiB}
	o.Results = config.Results{AtOnce: 2, Patience: time.Hour}
	o.Outbound.AllowPrivate = true
}

// newSender is a world whose built-in executor runs tasks.
func newSender(t *testing.T, edit ...func(*site.Options)) *world {
	w := newWorld(t, append([]func(*site.Options){withResults}, edit...)...)
	w.runTasks()
	return w
}

func (w *world) runTasks() {
	kinds := testKinds
	defer func() { testKinds = kinds }()
	testKinds = append([]string{ivoa.KindTask, despatch.KindTask}, kinds...)
	w.register()
}

// sending asks for a task with results.
func sending(results ...ivoa.TaskResult) func(*ivoa.ExecutionRequest) {
	return func(req *ivoa.ExecutionRequest) {
		task := &ivoa.Task{Steps: []ivoa.Executable{req.Executable}, Results: results}
		task.Kind = ivoa.KindTask
		storage := &ivoa.SimpleStorageResource{}
		storage.Kind, storage.NeedMeta().Name = ivoa.KindSimpleStorage, "out"
		volume := &ivoa.SimpleVolumeMount{Resource: "out", Path: "/out", Mode: ivoa.ReadWrite}
		volume.Kind = ivoa.KindSimpleVolume
		req.Executable, req.Storage = task, append(req.Storage, storage)
		req.Compute.(*ivoa.SimpleComputeResource).Volumes = append(req.Compute.(*ivoa.SimpleComputeResource).Volumes, volume)
	}
}

// writes completes a despatch whose program has written files with these names, and their
// names in them.
func (w *world) writes(d *despatch.Despatch, names ...string) {
	w.t.Helper()
	c := completion(d, despatch.Completed)
	for _, name := range names {
		at := filepath.Join(w.options.Areas[0], d.HistoryRef, name)
		require.NoError(w.t, os.MkdirAll(filepath.Dir(at), 0o700))
		require.NoError(w.t, os.WriteFile(at, []byte(name), 0o600))
		c.Files = append(c.Files, despatch.File{Name: name, Location: "file://" + at, Bytes: int64(len(name)), SHA256: sumOf(name)})
	}
	_, err := w.complete(d, c)
	require.NoError(w.t, err)
}

// inHome reads a file of alice's home; "": there is none.
func (w *world) inHome(name string) string {
	found, err := filepath.Glob(filepath.Join(w.options.Home, "alice.*", name))
	require.NoError(w.t, err)
	if len(found) == 0 {
		return ""
	}
	text, err := os.ReadFile(found[0])
	require.NoError(w.t, err)
	return string(text)
}

// until waits for a session to come to a phase.
func (w *world) until(s *ivoa.Session, phase ivoa.SessionPhase) {
	w.t.Helper()
	require.Eventually(w.t, func() bool { return w.session(s).Phase == phase }, 20*time.Second, 10*time.Millisecond, "it is %s", w.session(s).Phase)
}

func TestResultsAreStoredBeforeASessionIsCompleted(t *testing.T) {
	inTime(t, func(t *testing.T) {
		w := newSender(t)
		s := w.accepted(alice, request(1, sending(
			ivoa.TaskResult{Path: "/out/a.csv", Location: ivoa.ParseLocation("starling://test/home/table.csv")},
			ivoa.TaskResult{Path: "/out/dir/", Location: ivoa.ParseLocation("starling://test/home/run 7/")},
		)))
		w.writes(w.takeWork(), "out/a.csv", "out/dir/b", "out/dir/deep/c", "out/stray")
		synctest.Wait()
		require.Equal(t, ivoa.SessionCompleted, w.session(s).Phase, w.lastMessage(s))
		assert.Equal(t, "out/a.csv", w.inHome("table.csv"))
		assert.Equal(t, "out/dir/b", w.inHome("run 7/b"))
		assert.Equal(t, "out/dir/deep/c", w.inHome("run 7/deep/c"))
		_, charged, held := w.ledger(s)
		assert.Equal(t, 1, charged)
		assert.Empty(t, held)
		w.audit()
	})
}

func TestAResultThatWasNotWrittenFailsTheSessionByName(t *testing.T) {
	inTime(t, func(t *testing.T) {
		w := newSender(t)
		s := w.accepted(alice, request(1, sending(ivoa.TaskResult{Path: "/out/a.csv", Location: ivoa.ParseLocation("starling://test/home/table.csv")})))
		w.writes(w.takeWork(), "out/b.csv")
		synctest.Wait()
		require.Equal(t, ivoa.SessionFailed, w.session(s).Phase)
		assert.Contains(t, w.lastMessage(s), `the result "/out/a.csv" was not written; the job wrote: /out/b.csv`)
		assert.Contains(t, w.lastMessage(s), "starling files "+s.UUID())
		_, charged, held := w.ledger(s)
		assert.Equal(t, 1, charged, "it ran")
		assert.Empty(t, held)
	})
}

// receiver takes files by PUT, and answers as it is told.
type receiver struct {
	*httptest.Server
	mu      sync.Mutex
	answer  func(http.ResponseWriter, *http.Request)
	arrived map[string][]string // by path
}

func newReceiver(t *testing.T, answer func(http.ResponseWriter, *http.Request)) *receiver {
	r := &receiver{answer: answer, arrived: map[string][]string{}}
	r.Server = httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, request *http.Request) {
		r.mu.Lock()
		answer := r.answer
		r.mu.Unlock()
		if answer != nil {
			answer(w, request)
			return
		}
		if text, err := io.ReadAll(request.Body); err == nil {
			r.mu.Lock()
			defer r.mu.Unlock()
			r.arrived[request.URL.Path] = append(r.arrived[request.URL.Path], string(text))
		}
	}))
	t.Cleanup(r.Close)
	return r
}

func (r *receiver) answers(answer func(http.ResponseWriter, *http.Request)) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.answer = answer
}

// Promises 2 and 3: whatever happens while results are sent, a session comes to one end, and
// is charged once.
func TestPromise2ResultsArriveAfterACrash(t *testing.T) {
	reached := make(chan struct{}, 1)
	stuck := func(_ http.ResponseWriter, r *http.Request) {
		reached <- struct{}{}
		_, _ = io.Copy(io.Discard, r.Body)
		<-r.Context().Done()
	}
	there := newReceiver(t, stuck)
	w := newSender(t)
	s := w.accepted(alice, request(8, sending(ivoa.TaskResult{Path: "/out/*.csv", Prefix: "/out", Location: ivoa.ParseLocation(there.URL + "/run/?signature=secret")}), func(r *ivoa.ExecutionRequest) {
		r.Executable.(*ivoa.Task).Origin = ivoa.Raw(`{"outputs":[{"url":"https://x/?signature=secret"}]}`)
	}))
	w.writes(w.takeWork(), "out/a.csv", "out/b.csv")
	<-reached
	assert.Equal(t, ivoa.SessionReleasing, w.session(s).Phase)
	assert.EqualValues(t, 8, w.freeCores(), "its resources are free")
	assert.Eventually(t, func() bool {
		return strings.Contains(w.lastMessage(s), "sending results to "+there.Listener.Addr().String()+": 2 files")
	}, 20*time.Second, 10*time.Millisecond, "it is shown once it is durable")
	_, charged, _ := w.ledger(s)
	assert.Equal(t, 1, charged, "it is charged")

	there.answers(nil)
	w.crash()
	w.until(s, ivoa.SessionCompleted)
	require.Len(t, there.arrived, 2)
	for at, texts := range there.arrived { // a file may come twice, and is the same then
		for _, text := range texts {
			assert.Equal(t, at, "/run/"+path.Base(text))
		}
	}
	attempts, charged, held := w.ledger(s)
	assert.Equal(t, []int{1, 1}, []int{attempts, charged})
	assert.Empty(t, held)
	ends := 0
	events, err := w.Sessions.Events(context.Background(), alice, id(t, s), 0)
	require.NoError(t, err)
	for e := range events {
		if e.Phase == ivoa.SessionCompleted {
			ends++
		}
		assert.NotContains(t, e.Message, "secret")
	}
	assert.Equal(t, 1, ends)
	for caller, sees := range map[string]bool{"alice": true, "oscar": false} {
		who := map[string]identity.Caller{"alice": alice, "oscar": operator}[caller]
		view, err := w.Sessions.Session(context.Background(), who, id(t, s))
		require.NoError(t, err)
		of, err := identity.ParseUUID(s.OfferSet)
		require.NoError(t, err)
		set, err := w.Sessions.OfferSet(context.Background(), who, of)
		require.NoError(t, err)
		for _, seen := range []any{view, set} {
			text, err := ivoa.Encode(ivoa.JSON, seen)
			require.NoError(t, err)
			assert.Equal(t, sees, strings.Contains(string(text), "secret"), caller)
		}
	}
	w.audit()
}

func TestPromise7ACancelEndsTheSendingOfResults(t *testing.T) {
	reached, ended := make(chan struct{}, 1), make(chan struct{}, 1)
	there := newReceiver(t, func(_ http.ResponseWriter, r *http.Request) {
		_, _ = io.Copy(io.Discard, r.Body)
		reached <- struct{}{}
		<-r.Context().Done()
		ended <- struct{}{}
	})
	w := newSender(t)
	s := w.accepted(alice, request(1, sending(ivoa.TaskResult{Path: "/out/a", Location: ivoa.ParseLocation(there.URL + "/a")})))
	w.writes(w.takeWork(), "out/a")
	<-reached
	_, err := w.update(alice, w.session(s), ivoa.SessionCancelled)
	require.NoError(t, err)
	assert.Equal(t, ivoa.SessionCancelled, w.session(s).Phase)
	<-ended
	w.crash()
	assert.Equal(t, ivoa.SessionCancelled, w.session(s).Phase)
	_, charged, held := w.ledger(s)
	assert.Equal(t, 1, charged)
	assert.Empty(t, held)
	w.audit()
}

func TestAServerThatIsAwayIsTriedAgainAndARefusalIsFinal(t *testing.T) {
	for _, refusal := range []int{http.StatusForbidden, http.StatusNotImplemented} {
		t.Run(http.StatusText(refusal), func(t *testing.T) { refuses(t, refusal) })
	}
}

func refuses(t *testing.T, refusal int) {
	tries := 0
	there := newReceiver(t, func(w http.ResponseWriter, _ *http.Request) {
		if tries++; tries == 1 {
			w.WriteHeader(http.StatusServiceUnavailable)
			return
		}
		w.WriteHeader(refusal)
	})
	w := newSender(t)
	s := w.accepted(alice, request(1, sending(ivoa.TaskResult{Path: "/out/a", Location: ivoa.ParseLocation(there.URL + "/a?signature=secret")})))
	w.writes(w.takeWork(), "out/a")
	w.until(s, ivoa.SessionFailed)
	assert.Equal(t, 2, tries)
	assert.Contains(t, w.lastMessage(s), fmt.Sprintf("answers %d %s", refusal, http.StatusText(refusal)))
	assert.NotContains(t, w.lastMessage(s), "secret")
	entries := w.tried(s)
	require.Len(t, entries, 1)
	assert.Equal(t, accounting.Completed, entries[0].Phase)
}

// unreachable are other nodes that never answer.
type unreachable struct{ site.Network }

func (unreachable) Known() []digest.Known                        { return nil }
func (unreachable) Owner(identity.Tag) (identity.NodeName, bool) { return "b", true }
func (unreachable) Ask(context.Context, identity.Caller, fanout.Question, []identity.NodeName) []fanout.Answer {
	return nil
}
func (unreachable) CheckStores(context.Context, identity.Caller, identity.NodeName, fanout.GrantRequest) (fanout.GrantAnswer, error) {
	return fanout.GrantAnswer{}, errors.New("nobody answers")
}
func (unreachable) StoreAbility(context.Context, identity.NodeName, fanout.Batch) (fanout.Ability, error) {
	return fanout.Ability{}, nil // as a node of an older release
}
func (unreachable) SendResult(context.Context, identity.NodeName, fanout.Result, io.Reader) error {
	return errors.New("nobody answers")
}

func TestResultsAreGivenUpAfterATime(t *testing.T) {
	inTime(t, func(t *testing.T) {
		w := newSender(t, func(o *site.Options) { o.Network, o.Placement = unreachable{}, config.Default(true).Placement })
		s := w.accepted(alice, request(1, sending(ivoa.TaskResult{Path: "/out/a", Location: ivoa.ParseLocation("starling://b/home/a")})))
		w.writes(w.takeWork(), "out/a")
		time.Sleep(30 * time.Minute)
		synctest.Wait()
		assert.Equal(t, ivoa.SessionReleasing, w.session(s).Phase)
		assert.Contains(t, w.lastMessage(s), "results can't be sent at present, and are tried again until")
		w.crash()
		time.Sleep(31 * time.Minute)
		synctest.Wait()
		assert.Equal(t, ivoa.SessionFailed, w.session(s).Phase)
		assert.Contains(t, w.lastMessage(s), "node b can't be reached: nobody answers; given up after 1h")
	})
}

// What a backup has on its way may have arrived since, or been given up: that isn't done again.
func TestPromise2ResultsAfterARestore(t *testing.T) {
	inTime(t, func(t *testing.T) {
		w := newSender(t, func(o *site.Options) { o.Network, o.Placement = unreachable{}, config.Default(true).Placement })
		there := ivoa.TaskResult{Path: "/out/a", Location: ivoa.ParseLocation("starling://b/home/a")}
		ran, sending1, cancelled := w.accepted(alice, request(1, sending(there))), w.accepted(alice, request(1, sending(there))), w.accepted(alice, request(1, sending(there)))
		first := w.takeWork()
		require.Equal(t, ran.UUID(), first.Session.UUID)
		for range 2 {
			w.writes(w.takeWork(), "out/a")
		}
		synctest.Wait()
		backup := w.backup()
		w.writes(first, "out/a")
		_, err := w.update(alice, w.session(cancelled), ivoa.SessionCancelled)
		require.NoError(t, err)
		time.Sleep(2 * time.Hour)
		synctest.Wait()
		require.Equal(t, ivoa.SessionFailed, w.session(sending1).Phase)

		w.restored(backup)
		assert.Equal(t, ivoa.SessionFailed, w.session(ran).Phase)
		assert.Equal(t, ivoa.SessionFailed, w.session(sending1).Phase)
		assert.Equal(t, ivoa.SessionCancelled, w.session(cancelled).Phase)
		for _, s := range []*ivoa.Session{ran, sending1, cancelled} {
			attempts, charged, held := w.ledger(s)
			assert.Equal(t, []int{1, 1}, []int{attempts, charged})
			assert.Empty(t, held)
		}
		w.audit()
	})
}

func TestAPlaceThatTakesNoResultsIsRefusedAtTheAsk(t *testing.T) {
	inTime(t, func(t *testing.T) {
		dir := consensustest.Dir(t)
		w := newSender(t, func(o *site.Options) {
			o.Stores = []config.Store{{Name: "archive", Directory: dir, ReadOnly: true}, {Name: "theirs", Directory: dir, Serves: config.StoreServes{Users: []string{"bob"}}}}
		})
		for location, want := range map[string]string{
			"starling://test/archive/a": "store archive of node test is read-only",
			"starling://test/nothing/a": "node test has no store nothing, or you have no access to it",
			"starling://test/theirs/a":  "node test has no store theirs, or you have no access to it",
			"starling://nowhere/home/a": "there is no node nowhere in this federation",
			"s3://bucket/a":             "test has no store in this bucket",
			"ftp://example.org/a":       "ftp",
			"https://u:p@example.org/a": "password",
			"starling://test/home/../a": "no . or ..",
		} {
			set := w.ask(alice, request(1, sending(ivoa.TaskResult{Path: "/out/a", Location: ivoa.ParseLocation(location)})))
			assert.Equal(t, ivoa.No, set.Result, location)
			said := ""
			for _, m := range set.Meta.Messages {
				said += m.Text + "\n"
			}
			assert.Contains(t, said, want)
			assert.Contains(t, said, "location of result 1: ")
		}
	})
}

func TestAUserWhoseServersHangHoldsUpNobodyElse(t *testing.T) {
	reached := make(chan struct{}, 4)
	hangs := newReceiver(t, func(_ http.ResponseWriter, r *http.Request) {
		_, _ = io.Copy(io.Discard, r.Body)
		reached <- struct{}{}
		<-r.Context().Done()
	})
	there := newReceiver(t, nil)
	w := newSender(t)
	for range w.options.Results.AtOnce {
		w.accepted(alice, request(1, sending(ivoa.TaskResult{Path: "/out/a", Location: ivoa.ParseLocation(hangs.URL + "/a")})))
		w.writes(w.takeWork(), "out/a")
	}
	<-reached
	s := w.accepted(bob, request(1, sending(ivoa.TaskResult{Path: "/out/a", Location: ivoa.ParseLocation(there.URL + "/a")})))
	w.writes(w.takeWork(), "out/a")
	require.Eventually(t, func() bool {
		now, err := w.Sessions.Session(context.Background(), bob, id(t, s))
		return err == nil && now.Phase == ivoa.SessionCompleted
	}, 10*time.Second, 10*time.Millisecond)
}

// What a place refuses is sent again when its user says so, and nothing else is.
func TestResultsAreSentAgain(t *testing.T) {
	refuses := func(rw http.ResponseWriter, r *http.Request) {
		if r.URL.Path == "/d/b" {
			rw.WriteHeader(http.StatusForbidden)
		}
	}
	there := newReceiver(t, refuses)
	w := newSender(t)
	s := w.accepted(alice, request(1, writing(ivoa.WriteOnly, target(there.URL+"/d/?signature=secret"))))
	_, err := w.Sessions.SendResults(t.Context(), alice, id(t, s))
	assert.Contains(t, conflictOf(t, err).Detail, "its results are sent when its programs have ended")
	w.writes(w.takeWork(), "out/a", "out/b", "out/c")
	w.until(s, ivoa.SessionFailed)
	assert.Contains(t, w.lastMessage(s), "1 of 3 files were not sent: /out/b: "+there.Listener.Addr().String()+" answers 403 Forbidden")
	assert.Contains(t, w.lastMessage(s), "starling send "+s.UUID())

	_, err = w.Sessions.SendResults(t.Context(), bob, id(t, s))
	require.Error(t, err)
	sends := func(want string) {
		_, err := w.Sessions.SendResults(t.Context(), alice, id(t, s))
		require.NoError(t, err)
		require.Eventually(t, func() bool { return strings.Contains(w.lastMessage(s), want) }, 20*time.Second, 10*time.Millisecond, want)
		assert.Equal(t, ivoa.SessionFailed, w.session(s).Phase, "it has ended once")
	}
	sends("1 of 3 files were not sent")
	w.crash()
	there.answers(nil)
	sends("all results have arrived now: 3 files")
	assert.Equal(t, map[string][]string{"/d/b": {"out/b"}}, there.arrived)
	_, err = w.Sessions.SendResults(t.Context(), alice, id(t, s))
	conflictOf(t, err)
	_, charged, held := w.ledger(s)
	assert.Equal(t, 1, charged)
	assert.Empty(t, held)
	w.audit()
}

// A bucket to which everybody may write needs no store of the site's.
func TestResultsGoToPublicBuckets(t *testing.T) {
	service := s3test.New(t)
	service.Open = true
	w := newSender(t, func(o *site.Options) {
		o.Outbound.RootCAs = x509.NewCertPool()
		o.Outbound.RootCAs.AddCert(service.Certificate())
	})
	s := w.accepted(alice, request(1, writing(ivoa.WriteOnly, &ivoa.S3DataResource{
		Component: ivoa.Component{Kind: ivoa.KindS3Data}, Endpoint: service.URL, Bucket: "bucket", Object: "run 7/",
	})))
	w.writes(w.takeWork(), "out/a.csv", "out/déjà vu")
	w.until(s, ivoa.SessionCompleted)
	assert.ElementsMatch(t, []string{"run 7/a.csv", "run 7/déjà vu"}, service.Keys())
}

// A server that wants a token to write gets one that is for the user's files there, and for no others.
func TestResultsAreSentWithTheUsersToken(t *testing.T) {
	var shown atomic.Value
	there := newReceiver(t, func(rw http.ResponseWriter, r *http.Request) {
		if shown.Store(r.Header.Get("Authorization")); r.Header.Get("Authorization") == "" {
			rw.WriteHeader(http.StatusUnauthorized)
		}
	})
	issuer := &iam{}
	keeper, err := credentials.Open(credentials.Options{
		Dir: consensustest.Dir(t), Issuers: map[string]credentials.Issuer{iamURL: issuer},
		Targets: []credentials.Source{{URL: there.URL, Issuer: iamURL, Audience: "storm", Scope: "storage.modify:{path}", Writes: true}},
	})
	require.NoError(t, err)
	w := newSender(t, func(o *site.Options) { o.Credentials = keeper })
	s := w.accepted(withToken(alice), request(1, writing(ivoa.WriteOnly, target(there.URL+"/ada/a.csv"))))
	w.writes(w.takeWork(), "out/a.csv")
	w.until(s, ivoa.SessionCompleted)
	assert.Equal(t, "Bearer access-renewed-1", shown.Load())
	assert.Equal(t, []string{"storage.modify:/ada/a.csv"}, issuer.wants[0].Scope)
}

// awhile are other nodes that answer from a time on.
type awhile struct {
	unreachable
	until time.Time
}

func (a awhile) CheckStores(ctx context.Context, caller identity.Caller, node identity.NodeName, r fanout.GrantRequest) (fanout.GrantAnswer, error) {
	if time.Now().Before(a.until) {
		return a.unreachable.CheckStores(ctx, caller, node, r)
	}
	return fanout.GrantAnswer{Findings: make([]fanout.Finding, len(r.Places))}, nil
}

func (a awhile) SendResult(_ context.Context, _ identity.NodeName, _ fanout.Result, body io.Reader) error {
	if time.Now().Before(a.until) {
		return errors.New("nobody answers")
	}
	_, err := io.Copy(io.Discard, body)
	return err
}

func TestResultsThatArriveLaterAreNotSaidToWait(t *testing.T) {
	inTime(t, func(t *testing.T) {
		later := awhile{until: time.Now().Add(20 * time.Minute)}
		w := newSender(t, func(o *site.Options) { o.Network, o.Placement = later, config.Default(true).Placement })
		s := w.accepted(alice, request(1, sending(ivoa.TaskResult{Path: "/out/a", Location: ivoa.ParseLocation("starling://b/home/a")})))
		w.writes(w.takeWork(), "out/a")
		time.Sleep(15 * time.Minute)
		synctest.Wait()
		assert.Contains(t, w.lastMessage(s), "results can't be sent at present")
		time.Sleep(15 * time.Minute)
		synctest.Wait()
		assert.Equal(t, ivoa.SessionCompleted, w.session(s).Phase)
		for _, m := range w.session(s).Meta.Messages {
			assert.NotContains(t, m.Text, "at present")
		}
	})
}

func TestAStoreWhoseNodeDoesNotAnswerGetsAWarning(t *testing.T) {
	inTime(t, func(t *testing.T) {
		w := newSender(t, func(o *site.Options) { o.Network, o.Placement = unreachable{}, config.Default(true).Placement })
		set := w.ask(alice, request(1, sending(ivoa.TaskResult{Path: "/out/a", Location: ivoa.ParseLocation("starling://b/shared/a")})))
		require.NotEmpty(t, set.Offers)
		assert.Contains(t, fmt.Sprint(set.Meta.Messages), "b could not confirm that you may write to its store shared (nobody answers)")
	})
}
