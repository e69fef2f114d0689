package simulation

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"net/http"
	"path/filepath"
	"strings"
	"sync"
	"time"

	"github.com/stretchr/testify/require"

	"starling/api/auth"
	"starling/api/client"
	"starling/cmd/starling/commands"
	"starling/deploy/test/simulation/evidence"
	"starling/federation/identity"
)

type user = auth.Grant

// Alice and Bob are colleagues. Carol pays for herself.
var (
	alice    = user{User: "alice", Proposal: "P-1"}
	bob      = user{User: "bob", Proposal: "P-1"}
	carol    = user{User: "carol"}
	operator = user{User: "olga", Roles: []identity.Role{identity.RoleUser, identity.RoleOperator}}
)

// commandTimeout is when a user presses Ctrl-C.
const commandTimeout = 10 * time.Minute

// outcome is how a command has ended.
type outcome struct {
	status   int
	out, err string
	took     time.Duration
	typed    time.Time
	site     string
}

// try types a command line, without the word starling, at the site's node. Its words are separated by spaces.
func (s *site) try(u user, format string, args ...any) outcome {
	return s.typeAndNote(evidence.History, u, fmt.Sprintf(format, args...))
}

// quietly is try for a command that only looks, which is noted apart from the history.
func (s *site) quietly(u user, line string) outcome { return s.typeAndNote(evidence.Checks, u, line) }

// typeAndNote notes an operator's command with the prompt #, by which every job's story finds it.
func (s *site) typeAndNote(source string, u user, line string) outcome {
	o, prompt := s.typeLine(u, line), "$"
	if u.User == operator.User {
		prompt = "#"
	}
	s.f.Note(source, fmt.Sprintf("%s@%s%s starling %s  (exit %d after %s)\n%s",
		u.User, s.name, prompt, line, o.status, o.took.Round(time.Millisecond), strings.TrimSpace(o.out+"\n"+o.err)))
	return o
}

func (s *site) typeLine(u user, line string) outcome {
	ctx, cancel := context.WithTimeout(context.Background(), cmp.Or(s.f.ctrlC, commandTimeout))
	defer cancel()
	var stdout, stderr lockedBuffer
	began, words := time.Now(), strings.Fields(line)
	if s.f.lifetime > 0 {
		file, stop := s.renewToken(u)
		defer stop()
		words = append([]string{"--token-file", file}, words...)
	}
	status := commands.Process{
		Env:    map[string]string{"STARLING_NODE": s.config.URL, "STARLING_TOKEN": s.token(u), "HOME": s.f.path(u.User)},
		Stdout: &stdout, Stderr: &stderr, Dial: s.f.laptop.DialContext,
	}.Run(ctx, words...)
	return outcome{status, strings.TrimSpace(stdout.text.String()), strings.TrimSpace(stderr.text.String()), time.Since(began), began, s.name}
}

type lockedBuffer struct {
	mu   sync.Mutex
	text strings.Builder
}

func (b *lockedBuffer) Write(p []byte) (int, error) {
	b.mu.Lock()
	defer b.mu.Unlock()
	return b.text.Write(p)
}

// do types a command that must succeed, and returns its standard output.
func (s *site) do(u user, format string, args ...any) string {
	s.f.t.Helper()
	o := s.try(u, format, args...)
	require.Zero(s.f.t, o.status, "starling %s: %s", fmt.Sprintf(format, args...), o.err)
	return o.out
}

// submit runs a job in the background, and returns its id.
func (s *site) submit(u user, format string, args ...any) string {
	s.f.t.Helper()
	return s.do(u, "run --detach --output /output %s", fmt.Sprintf(format, args...))
}

// occupy takes all cores of the site for up to an hour, and returns the jobs that have them.
func (s *site) occupy(d time.Duration) (ids []string) {
	s.f.t.Helper()
	for range 2 {
		id := s.submit(operator, "--site %s --cores %d -- sim filler %s", s.name, machineCores, d)
		s.await(operator, id, "RUNNING")
		ids = append(ids, id)
	}
	return ids
}

// get reads a document of the API.
func (s *site) get(u user, path string, into any) error {
	return s.call(context.Background(), s.token(u), http.MethodGet, path, "", into)
}

func (s *site) call(ctx context.Context, token, method, path, body string, into any) error {
	answer, err := s.api(token).Expect(ctx, http.StatusOK, method, path, []byte(body))
	if err != nil {
		return err
	}
	return json.Unmarshal(answer, into)
}

func (s *site) api(token string) client.Plain {
	via := &http.Client{Transport: &http.Transport{DialContext: s.f.laptop.DialContext, DisableKeepAlives: true}}
	return client.Plain{Base: s.config.URL, Token: token, HTTP: via, Timeout: 30 * time.Second}
}

// phase returns a job's phase, or "" if the node doesn't say.
func (s *site) phase(u user, id string) string {
	var job struct{ Phase string }
	_ = s.get(u, "/sessions/"+id, &job)
	return job.Phase
}

func ended(phase string) bool {
	return phase == "COMPLETED" || phase == "FAILED" || phase == "CANCELLED"
}

// await waits until the node shows a job in a phase.
func (s *site) await(u user, id, phase string) {
	s.f.t.Helper()
	var is string
	within(waitTimeout, func() bool { is = s.phase(u, id); return is == phase || ended(is) })
	if is != phase {
		s.try(u, "explain %s", id)
		s.f.t.Fatalf("job %s is %q at %s, not %s", id, is, s.name, phase)
	}
}

// path returns a path on the users' machine.
func (f *federation) path(name string) string { return filepath.Join(f.dir, "laptop", name) }

// file writes a file of one line on the users' machine, and returns its path.
func (f *federation) file(name, line string) string {
	if err := writeFile(f.path(name), line); err != nil {
		f.t.Error(err)
	}
	return f.path(name)
}

// decode reads what an operator's command prints as JSON.
func (s *site) decode(into any, format string, args ...any) {
	s.f.t.Helper()
	o := s.quietly(operator, fmt.Sprintf(format, args...)+" -o json")
	require.Zero(s.f.t, o.status, o.err)
	require.NoError(s.f.t, json.Unmarshal([]byte(o.out), into))
}
