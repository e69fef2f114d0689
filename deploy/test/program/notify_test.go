package program

import (
	"encoding/json"
	"fmt"
	"io"
	"maps"
	"net"
	"net/http"
	"net/http/httptest"
	"net/mail"
	"net/textproto"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

// inbox is a webhook and a mail relay. The tests of federation/mail use a real relay.
type inbox struct {
	t          *testing.T
	url, relay string
	down       atomic.Bool // the webhook answers 503

	mu     sync.Mutex
	posts  []map[string]any
	mails  []mail.Header
	failed []string // the ids of the posts that got 503
}

const webhookSecret = "T0PSECRET"

func newInbox(t *testing.T) *inbox {
	in := &inbox{t: t}
	web := httptest.NewServer(in)
	t.Cleanup(web.Close)
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	require.NoError(t, err)
	var serving sync.WaitGroup
	t.Cleanup(func() { listener.Close(); serving.Wait() })
	serving.Go(func() {
		for conn, err := listener.Accept(); err == nil; conn, err = listener.Accept() {
			serving.Go(func() { in.smtp(textproto.NewConn(conn)) })
		}
	})
	in.url, in.relay = web.URL+"/hooks/"+webhookSecret, listener.Addr().String()
	return in
}

func (in *inbox) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	var post map[string]any
	if json.NewDecoder(r.Body).Decode(&post) != nil {
		return // its sender was killed
	}
	in.mu.Lock()
	defer in.mu.Unlock()
	if in.down.Load() {
		in.failed = append(in.failed, fmt.Sprint(post["id"]))
		w.WriteHeader(http.StatusServiceUnavailable)
		return
	}
	in.posts = append(in.posts, post)
}

func (in *inbox) smtp(conn *textproto.Conn) {
	defer conn.Close()
	_ = conn.PrintfLine("220 ready")
	for line, err := conn.ReadLine(); err == nil; line, err = conn.ReadLine() {
		if line == "DATA" {
			_ = conn.PrintfLine("354 go on")
			data := conn.DotReader()
			if m, err := mail.ReadMessage(data); err == nil {
				in.mu.Lock()
				in.mails = append(in.mails, m.Header)
				in.mu.Unlock()
			}
			_, _ = io.Copy(io.Discard, data)
		}
		_ = conn.PrintfLine("250 ok")
	}
}

func (in *inbox) relayFlags() []string {
	return []string{"--set", "mail.relay=" + in.relay, "--set", "mail.from=starling@example.org", "--set", "mail.tls=none"}
}

// posted waits for the post about a job's end, and returns all about the job.
func (in *inbox) posted(job string) (posts []map[string]any) {
	eventually(in.t, "the webhook to get the end of "+job, func() bool {
		in.mu.Lock()
		defer in.mu.Unlock()
		posts = slices.DeleteFunc(slices.Clone(in.posts), func(p map[string]any) bool { return p["job"] != job })
		return len(posts) > 0 && posts[len(posts)-1]["event"] != "started"
	})
	return posts
}

// mailed waits for the mail about a job's end, and returns the subjects of all about the job.
func (in *inbox) mailed(job string) (subjects []string) {
	eventually(in.t, "the mail about the end of "+job, func() (ended bool) {
		in.mu.Lock()
		defer in.mu.Unlock()
		subjects = nil
		for _, m := range in.mails {
			if id := m.Get("Message-ID"); strings.Contains(id, job) {
				assert.Equal(in.t, "<alice@example.org>", m.Get("To"))
				subjects, ended = append(subjects, m.Get("Subject")), strings.Contains(id, ".end.")
			}
		}
		return ended
	})
	return subjects
}

// asAlice returns a copy of the node that is asked with a token which has an address.
func (n *Node) asAlice() *Node {
	hers := *n
	hers.bearer = n.must("token", "--user", "alice", "--email", "alice@example.org", "--data", n.Data)
	return &hers
}

func TestTheExamplesOfNotificationsWork(t *testing.T) {
	t.Parallel()
	in := newInbox(t)
	n := start(t, in.relayFlags()...)
	alice := n.asAlice()
	text, err := os.ReadFile("../../../docs/use/notifications.md")
	require.NoError(t, err)
	page := strings.ReplaceAll(string(text), "https://chat.example.org/hooks/SECRET", in.url)
	var jobs []string
	for _, line := range regexp.MustCompile(`(?m)^    starling (.*)`).FindAllStringSubmatch(page, -1) {
		jobs = append(jobs, alice.must(strings.Fields(line[1])...))
	}
	require.Len(t, jobs, 3)
	file := filepath.Join(t.TempDir(), "request.yaml")
	require.NoError(t, os.WriteFile(file, []byte(regexp.MustCompile("(?s)```yaml\n(.*?)```").FindStringSubmatch(page)[1]), 0o600))
	filed := alice.must("run", "--detach", "-f", file)
	array := alice.submit("--name fit --array 1-3 --notify "+in.url, sh(`exit $((STARLING_ARRAY_INDEX / 3))`)...)

	assert.Equal(t, []string{"[Starling] Job " + jobs[0][:13] + " started at test", "[Starling] Job " + jobs[0][:13] + " completed at test"}, in.mailed(jobs[0]))
	assert.Len(t, in.posted(jobs[1]), 2)
	assert.Equal(t, []string{"[Starling] Array " + jobs[2][:13] + " completed: 3 of 3 runs completed"}, in.mailed(jobs[2]))
	assert.Len(t, in.mailed(filed), 2)
	posts := in.posted(array)
	require.Len(t, posts, 2)
	assert.Equal(t, map[string]any{"total": 3.0, "completed": 2.0, "failed": 1.0}, posts[1]["runs"])
	var documented map[string]any
	require.NoError(t, json.Unmarshal([]byte(regexp.MustCompile("(?s)```json\n(.*?)```").FindStringSubmatch(page)[1]), &documented))
	assert.Equal(t, slices.Sorted(maps.Keys(documented)), slices.Sorted(maps.Keys(posts[1])))
	in.mu.Lock()
	defer in.mu.Unlock()
	assert.Equal(t, [2]int{4, 5}, [2]int{len(in.posts), len(in.mails)}, "the runs of arrays send nothing")
}

func TestJobsThatWaitAndRerunsNotifyToo(t *testing.T) {
	t.Parallel()
	in, n, g := newInbox(t), start(t), newGate(t)
	first := n.submit("", g.program()...)
	second := n.submit("--after "+first+" --notify "+in.url, "false")
	g.Open()
	posts := in.posted(second)
	require.Len(t, posts, 2)
	assert.Contains(t, posts[1]["text"], "Job "+second[:13]+" failed at test: ")
	assert.Contains(t, posts[1]["reason"], "exit status 1")

	array := n.submit("--array 1-3 --notify-on fail --notify "+in.url, sh(`exit $((STARLING_ARRAY_INDEX / 3))`)...)
	in.posted(array)
	again := in.posted(n.must("rerun", "--detach", "--failed", array))
	require.Len(t, again, 1)
	assert.Contains(t, again[0]["text"], "failed: 2 of 3 runs completed")
}

func TestMailIsRefusedWithTheReasonButSlurmScriptsRun(t *testing.T) {
	t.Parallel()
	in := newInbox(t)
	n := start(t, in.relayFlags()...)
	alice := n.asAlice()
	for want, got := range map[string]said{
		"you specified another": alice.starling("run", "--notify", "bob@example.org", "--", "true"),
		"has no mail address":   n.starling("run", "--array", "1-2", "--notify", "mailto:", "--", "true"),
	} {
		assert.Equal(t, 1, got.status)
		assert.Contains(t, oneLine(got.err), want)
	}
	for _, flags := range []string{"--notify htps://example.org/" + webhookSecret, "--notify mailto: --notify-on done", "--notify-on end"} {
		got := alice.starling(strings.Fields("run " + flags + " -- true")...)
		assert.Equal(t, 2, got.status, flags)
		assert.NotContains(t, got.err, webhookSecret)
	}

	script := filepath.Join(t.TempDir(), "job.sh")
	require.NoError(t, os.WriteFile(script, []byte("#!/bin/sh\n#SBATCH --mail-type=end,TIME_LIMIT\n#SBATCH --mail-type FAIL --mail-user=al\necho ran\n"), 0o700))
	got := n.starling("exec", script)
	assert.Equal(t, "ran\n", got.out)
	assert.Contains(t, oneLine(got.err), "no mail will be sent: your token has no mail address")
	got = alice.starling("run", "--detach", script)
	require.Zero(t, got.status, got.err)
	assert.Contains(t, oneLine(got.err), "mail goes to the address in your token")
	assert.Contains(t, oneLine(got.err), "TIME_LIMIT, which is not sent")
	assert.Len(t, in.mailed(strings.TrimSpace(got.out)), 1)
}

func TestANotificationSurvivesAKillAndItsURLStaysSecret(t *testing.T) {
	t.Parallel()
	in := newInbox(t)
	in.down.Store(true)
	n := start(t, "--set", "log.level=debug")
	id := n.submit("--notify "+in.url, "false")
	n.await(id, "FAILED")
	eventually(t, "the job to say so", func() bool {
		return strings.Contains(oneLine(fmt.Sprint(n.starling("sessions", id))), `"started" is delayed: the webhook answered 503`)
	})
	assert.Contains(t, oneLine(n.must("sessions", id)), "notify webhook on start, end, fail")
	shown := n.Said()
	for _, path := range []string{"/sessions/" + id, "/sessions", "/history", "/audit", "/metrics"} {
		answer := n.do("GET", path, nil)
		require.Equal(t, http.StatusOK, answer.Status, path)
		shown += string(answer.Body)
	}
	shown += n.must("explain", id, "-o", "json")
	n.Kill()
	shown += n.must("debug", "session", id, "--data", n.Data) + n.must("debug", "sessions", "-o", "json", "--data", n.Data)
	assert.NotContains(t, shown, webhookSecret)

	in.down.Store(false)
	n.Start()
	posts := in.posted(id)
	require.GreaterOrEqual(t, len(posts), 2)
	end := posts[len(posts)-1]
	assert.Equal(t, []any{"started", "failed", 1.0}, []any{posts[0]["event"], end["event"], end["exitCode"]})
	eventually(t, "the message to go", func() bool { return !strings.Contains(fmt.Sprint(n.session(id).Meta.Messages), "delayed") })
	in.mu.Lock()
	defer in.mu.Unlock()
	assert.Equal(t, in.failed[0], posts[0]["id"])
}

func TestNotificationsFollowAJobToOtherSites(t *testing.T) {
	t.Parallel()
	in := newInbox(t)
	f := federate(t, 3, append(in.relayFlags(), "--set", "sessions.takeover=10s")...)
	f.allVote()
	a, b := f.nodes[0], f.nodes[1]
	alice, notify := a.asAlice(), " --notify mailto: --notify "+in.url

	elsewhere := alice.submit("--site "+b.name()+notify, "true")
	assert.Equal(t, b.name(), in.posted(elsewhere)[1]["site"])
	assert.Len(t, in.mailed(elsewhere), 2)

	g := newGate(t)
	var job, array string
	f.onlyAt(a, func() {
		job, array = alice.submit(notify, g.program()...), alice.submit("--array 1-2"+notify, g.program()...)
		g.began(3)
		eventually(t, "all to be on record", func() bool { return len(b.history("")) == 4 })
	})
	lost := a.name()
	a.Kill()
	g.began(6)
	g.Open()
	for _, id := range []string{job, array} {
		posts := in.posted(id)
		end := posts[len(posts)-1]
		assert.Equal(t, "completed", end["event"], "a move is no cancel")
		assert.NotEqual(t, lost, end["site"])
		for _, earlier := range posts[:len(posts)-1] {
			assert.Equal(t, id+".start.2", earlier["id"])
		}
		in.mailed(id)
	}
	a.Start()
	a.settled()
}
