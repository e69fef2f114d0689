package bench

import (
	"context"
	"encoding/json/v2"
	"errors"
	"fmt"
	"net/http"
	"os"
	"os/exec"
	"path"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"starling/api/auth"
	"starling/api/client"
	"starling/api/despatch"
	"starling/api/ivoa"
	"starling/deploy/test/launch"
)

// node is the node that is measured, and an executor that is registered with it.
type node struct {
	*launch.Node
	dir      string
	http     *http.Client
	despatch despatch.Client
	executor string
	token    string      // of the user who asks
	offers   chan string // that nobody has accepted yet
	idle     func()      // ends the renewals of the executors that have nothing to do
	other    *node       // of its federation; nil: it is by itself
	known    string      // the path of a session
}

// worker is the executor that gets the work, and has room for all of it.
var worker = despatch.Registration{
	Name: "bench", Kinds: []string{ivoa.KindDockerContainer, ivoa.KindTask}, LeaseSeconds: 3600,
	Capacity: despatch.Capacity{Cores: 1e6, Memory: 1e6, Storage: 1e6},
}

// lookAgain is after how long a client looks how far its task has come, and lookSoon that of
// one that has nothing else to do.
const (
	lookAgain = 50 * time.Millisecond
	lookSoon  = 2 * time.Millisecond
)

// patience is how long the node may take to start, to answer and to stop.
const patience = time.Minute

// startNode starts a node by itself. End it with stop.
func startNode(ctx context.Context, program string, o Options, flags ...string) (*node, error) {
	dir, err := os.MkdirTemp(o.Dir, "starling-bench-")
	if err != nil {
		return nil, err
	}
	process, err := launch.NewNode(program, "bench", filepath.Join(dir, "data"), slices.Concat(usual, flags)...)
	if err != nil {
		return nil, errors.Join(err, os.RemoveAll(dir))
	}
	n := newNode(process, dir, o)
	if err := n.start(ctx); err != nil {
		return nil, err
	}
	if n.token, err = tokenOf(n.Data, "bench"); err != nil {
		return nil, errors.Join(fmt.Errorf("issue a token: %w", err), n.stop())
	}
	return n, nil
}

// usual are flags of all nodes. One user asks for more here than a user may elsewhere.
var usual = []string{"--log-level", "warn", "--set", "offers.holdGroupsPerUser=100000", "--set", "offers.holdShare=1"}

// newNode returns a node that is to be started, and whose directory is removed at its end.
func newNode(process *launch.Node, dir string, o Options) *node {
	n := &node{Node: process, dir: dir, offers: make(chan string, o.Times), idle: func() {}, http: &http.Client{
		Timeout:       patience,
		Transport:     &http.Transport{MaxIdleConnsPerHost: o.Clients},
		CheckRedirect: func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse },
	}}
	n.despatch = despatch.Client{Base: n.URL, HTTP: n.http}
	return n
}

// start starts a node and waits until it takes work.
func (n *node) start(ctx context.Context) error {
	if err := n.Start(); err != nil {
		return errors.Join(err, os.RemoveAll(n.dir))
	}
	within, cancel := context.WithTimeout(ctx, patience)
	defer cancel()
	if err := n.Ready(within); err != nil {
		n.Kill()
		return errors.Join(err, os.RemoveAll(n.dir))
	}
	return nil
}

// tokenOf is a user's, as `starling token` issues it: a node lists an operator everybody's sessions.
func tokenOf(data, user string) (string, error) {
	issuer, err := auth.LoadIssuer(data)
	if err != nil {
		return "", err
	}
	return issuer.Issue(auth.Grant{User: user}, time.Now(), 24*time.Hour)
}

// does binds what a node is to do to this one.
func (n *node) does(do func(*node, context.Context) error) func(context.Context) error {
	return func(ctx context.Context) error { return do(n, ctx) }
}

// processes are those of the node and of the other one, whose time counts, too.
func (n *node) processes() []int {
	if n.other == nil {
		return []int{n.Pid()}
	}
	return []int{n.Pid(), n.other.Pid()}
}

func (n *node) stop() error {
	n.idle()
	n.http.CloseIdleConnections()
	var others error
	if n.other != nil {
		others = n.other.stop()
	}
	return errors.Join(others, n.Stop(patience), os.RemoveAll(n.dir))
}

const (
	request = `{"executable":{"kind":"` + ivoa.KindDockerContainer + `","image":{"locations":["docker.io/library/alpine"]}},` +
		`"schedule":{"requested":{"duration":"PT1H"}}}`
	process    = `{"executable":{"kind":"urn:starling:executable:process-1.0","command":["true"]},"schedule":{"requested":{"duration":"PT1H"}}}`
	task       = `{"name":"bench","executors":[{"image":"docker.io/library/alpine","command":["true"]}],"resources":{"backend_parameters":{"duration":"1h"}}}`
	endless    = `{"name":"endless","executors":[{"image":"docker.io/library/alpine","command":["sh","-c",">on; while test -e on; do :; done"]}],"resources":{"backend_parameters":{"duration":"10m"}}}`
	acceptance = `{"kind":"` + ivoa.KindEnumValueUpdate + `","path":"/phase","value":"ACCEPTED"}`
)

// ask asks for offers, and returns the path of the first.
func (n *node) ask(ctx context.Context, request string) (string, error) {
	answer, err := n.post(ctx, "/requests", request, http.StatusSeeOther)
	if err != nil {
		return "", err
	}
	var set struct {
		Offers []struct{ Meta struct{ UUID string } }
	}
	if err := json.Unmarshal(answer, &set, json.MatchCaseInsensitiveNames(true)); err != nil {
		return "", fmt.Errorf("read offers: %w", err)
	}
	if len(set.Offers) == 0 {
		return "", fmt.Errorf("no offers were made: %.500s", answer)
	}
	return "/sessions/" + set.Offers[0].Meta.UUID, nil
}

// accept accepts the offer at a path.
func (n *node) accept(ctx context.Context, offer string) error {
	_, err := n.post(ctx, offer, acceptance, http.StatusOK)
	return err
}

// poll gets a session to run, of those that were accepted.
func (n *node) poll(ctx context.Context) (*despatch.Despatch, error) {
	work, reasons, err := n.despatch.Despatch(ctx, n.executor, patience/2)
	if err == nil && work == nil {
		err = fmt.Errorf("nothing was due: %v", reasons)
	}
	return work, err
}

// complete reports that a session has run.
func (n *node) complete(ctx context.Context, work *despatch.Despatch) error {
	return n.despatch.Complete(ctx, work.HistoryRef, despatch.Completion{
		Fence: work.Fence, Key: "done", Time: time.Now(), Outcome: despatch.Completed,
	})
}

// askForLater leaves the offer to acceptNext.
func (n *node) askForLater(ctx context.Context) error {
	offer, err := n.ask(ctx, request)
	n.offers <- offer
	return err
}

func (n *node) acceptNext(ctx context.Context) error { return n.accept(ctx, <-n.offers) }

// acceptByCommand does what users type.
func (n *node) acceptByCommand(ctx context.Context) error {
	return n.run(ctx, "accept", path.Base(<-n.offers))
}

func (n *node) runByCommand(ctx context.Context) error { return n.run(ctx, "run", "--", "true") }

func (n *node) submitByCommand(ctx context.Context) error {
	return n.run(ctx, "run", "--detach", "--", "true")
}

// list lists all sessions that there are.
func (n *node) list(ctx context.Context) error { return n.run(ctx, "jobs", "--all-pages") }

// listAttempts lists all attempts to run them.
func (n *node) listAttempts(ctx context.Context) error { return n.run(ctx, "history", "--all-pages") }

// run runs a command of the program that is measured.
func (n *node) run(ctx context.Context, args ...string) error {
	_, err := n.output(ctx, args...)
	return err
}

// output is run, and returns the command's standard output.
func (n *node) output(ctx context.Context, args ...string) (string, error) {
	command := exec.CommandContext(ctx, n.Program, args...)
	command.Env = append(os.Environ(), "STARLING_NODE="+n.URL, "STARLING_TOKEN="+n.token)
	var said strings.Builder
	command.Stderr = &said
	out, err := command.Output()
	if err != nil {
		return "", fmt.Errorf("starling %s: %w: %.500s", strings.Join(args, " "), err, said.String())
	}
	return string(out), nil
}

// session asks, accepts, and runs what is due.
func (n *node) session(ctx context.Context) error {
	offer, err := n.ask(ctx, request)
	if err != nil {
		return err
	}
	if err := n.accept(ctx, offer); err != nil {
		return err
	}
	work, err := n.poll(ctx)
	if err != nil {
		return err
	}
	return n.complete(ctx, work)
}

// direct has a session accepted in one request.
func (n *node) direct(ctx context.Context) error {
	_, err := n.post(ctx, "/direct", request, http.StatusSeeOther)
	return err
}

// task does the same in GA4GH's words.
func (n *node) task(ctx context.Context) error {
	_, err := n.post(ctx, "/ga4gh/tes/v1/tasks", task, http.StatusOK)
	return err
}

// program has a task run, and waits for its end.
func (n *node) program(ctx context.Context) error { return n.runProgram(ctx, lookAgain) }

func (n *node) programAlone(ctx context.Context) error { return n.runProgram(ctx, lookSoon) }

func (n *node) runProgram(ctx context.Context, pause time.Duration) error {
	answer, err := n.post(ctx, "/ga4gh/tes/v1/tasks", task, http.StatusOK)
	for err == nil {
		var task struct{ ID, State string }
		if err = json.Unmarshal(answer, &task, json.MatchCaseInsensitiveNames(true)); err != nil {
			return fmt.Errorf("read a task: %w", err)
		}
		switch task.State {
		case "COMPLETE":
			return nil
		case "EXECUTOR_ERROR", "SYSTEM_ERROR", "CANCELED":
			return fmt.Errorf("task %s has ended as %s", task.ID, task.State)
		case "": // it was only sent
		default:
			time.Sleep(pause)
		}
		answer, err = n.call(ctx, http.MethodGet, "/ga4gh/tes/v1/tasks/"+task.ID, "", http.StatusOK)
	}
	return err
}

// compute starts programs that compute until they are stopped, many more than there are processors.
// They also end when the node's data directory is removed.
func (n *node) compute(ctx context.Context) (stop func() error, err error) {
	const programs = 32 // each needs 1 GiB of free disk
	paths := make([]string, programs)
	for i := range paths {
		answer, err := n.post(ctx, "/ga4gh/tes/v1/tasks", endless, http.StatusOK)
		if err != nil {
			return nil, err
		}
		var task struct{ ID string }
		if err := json.Unmarshal(answer, &task, json.MatchCaseInsensitiveNames(true)); err != nil {
			return nil, fmt.Errorf("read a task: %w", err)
		}
		paths[i] = "/ga4gh/tes/v1/tasks/" + task.ID
	}
	return func() error {
		for _, path := range paths {
			if _, err := n.post(ctx, path+":cancel", "", http.StatusOK); err != nil {
				return err
			}
		}
		return n.await(ctx, "CANCELED", paths)
	}, n.await(ctx, "RUNNING", paths)
}

// await waits until tasks are in a state.
func (n *node) await(ctx context.Context, state string, paths []string) error {
	ctx, cancel := context.WithTimeout(ctx, 2*patience)
	defer cancel()
	for i, path := range paths {
		for {
			answer, err := n.call(ctx, http.MethodGet, path, "", http.StatusOK)
			if err != nil {
				return fmt.Errorf("only %d of %d tasks are %s; each needs 1 GiB of free disk for its results: %w", i, len(paths), state, err)
			}
			if strings.Contains(string(answer), `"`+state+`"`) {
				break
			}
			time.Sleep(lookAgain)
		}
	}
	return nil
}

// awaitIdle waits until so many sessions, all that were accepted, have ended. Programs would outlive the node.
func (n *node) awaitIdle(ctx context.Context, sessions int) error {
	ctx, cancel := context.WithTimeout(ctx, patience+time.Duration(sessions)*time.Second/10)
	defer cancel()
	for {
		answer, err := n.call(ctx, http.MethodGet, "/sessions?limit=1&phase=ACCEPTED,WAITING,PREPARING,AVAILABLE,RUNNING,RELEASING", "", http.StatusOK)
		if err != nil || !strings.Contains(string(answer), `"uuid"`) {
			return err
		}
		time.Sleep(lookAgain)
	}
}

// askToRun asks where a program can run.
func (n *node) askToRun(ctx context.Context) error {
	_, err := n.post(ctx, "/requests", process, http.StatusSeeOther)
	return err
}

// directToRun has a program accepted in one request. It waits for those that compute.
func (n *node) directToRun(ctx context.Context) error {
	_, err := n.post(ctx, "/direct", process, http.StatusSeeOther)
	return err
}

// read reads a session.
func (n *node) read(ctx context.Context) error {
	_, err := n.call(ctx, http.MethodGet, n.known, "", http.StatusOK)
	return err
}

// readElsewhere has the other node say what this one knows.
func (n *node) readElsewhere(ctx context.Context) error {
	_, err := n.other.call(ctx, http.MethodGet, n.known, "", http.StatusOK)
	return err
}

// page lists the latest tasks of a name.
func (n *node) page(ctx context.Context) error {
	_, err := n.call(ctx, http.MethodGet, "/ga4gh/tes/v1/tasks?name_prefix=bench", "", http.StatusOK)
	return err
}

func (n *node) post(ctx context.Context, path, body string, want int) ([]byte, error) {
	return n.call(ctx, http.MethodPost, path, body, want)
}

func (n *node) call(ctx context.Context, method, path, body string, want int) ([]byte, error) {
	return n.callAs(ctx, n.token, method, path, body, want)
}

func (n *node) callAs(ctx context.Context, token, method, path, body string, want int) ([]byte, error) {
	// Without a token, a development node takes us for its user.
	return client.Plain{Base: n.URL, Token: token, HTTP: n.http}.Expect(ctx, want, method, path, []byte(body))
}
