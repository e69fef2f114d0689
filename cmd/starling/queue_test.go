package main

import (
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"starling/api/ivoa"
)

func TestPriorityAndSitesAreSentAsHeaders(t *testing.T) {
	for _, args := range [][]string{
		{"offers", "--priority", "low", "--site", "dev,uksrc", "--", "true"},
		{"run", "--detach", "--priority", "LOW", "--site", "dev", "--site", "uksrc", "--notebook"},
	} {
		n := newFakeNode(t).offering()
		for _, offer := range n.answer.Offers {
			offer.Priority = "low"
		}
		got := starling(t, n.URL, args...)
		require.Equal(t, 0, got.status, "%v: %s", args, got.err)
		assert.Equal(t, "low", n.header.Get("Starling-Priority"), args)
		assert.Equal(t, "dev,uksrc", n.header.Get("Starling-Site"), args)
	}
}

func TestAWrongPriorityOrSiteIsAMistakeInTheCommandLine(t *testing.T) {
	script := filepath.Join(t.TempDir(), "job.sh")
	require.NoError(t, os.WriteFile(script, []byte("#!/bin/sh\n#STARLING --priority soon\ntrue\n"), 0o700))
	n := newFakeNode(t)
	for want, args := range map[string][]string{
		`--priority: "high" is not a priority: use low, normal or urgent`: {"run", "--priority", "high", "--", "true"},
		`--priority: "1" is not a priority`:                               {"policy", "check", "--priority", "1", "--", "true"},
		`job.sh:2: --priority: "soon" is not a priority`:                  {"run", script},
		"--site: a name is empty":                                         {"offers", "--site", "", "--", "true"},
	} {
		got := starling(t, n.URL, args...)
		assert.Equal(t, 2, got.status, args)
		assert.Contains(t, got.err, want)
	}
	assert.Empty(t, n.calls())
}

// Promise 11: a node of the last release ignores the headers.
func TestASessionIsCancelledIfTheNodeIgnoredPriorityOrSite(t *testing.T) {
	for flag, value := range map[string]string{"--priority": "low", "--site": "uksrc"} {
		n := newFakeNode(t).offering()
		got := starling(t, n.URL, "run", flag, value, "--", "true")
		assert.Equal(t, 1, got.status)
		assert.Contains(t, got.err, "too old for "+flag)
		assert.Equal(t, ivoa.SessionCancelled, n.sessions[firstID].Phase)
	}
}

const queueAnswer = `{"sites": [
	{"site": "aussrc", "running": 2, "reserved": 0, "queued": 7, "held": 0, "jobs": [], "more": 0},
	{"site": "uksrc", "running": 4, "reserved": 1, "queued": 235, "held": 1, "more": 233, "jobs": [
		{"uuid": "019a0000-0001-8000-8000-000000000001", "name": "fit", "user": "dev", "cores": 2, "memory": 1, "start": "2026-12-01T12:05:00.000Z", "reserved": true, "reason": "resources"},
		{"uuid": "019a0000-0002-8000-8000-000000000001", "summary": "python3 follow-up.py --all", "user": "transients", "priority": "urgent", "cores": 128, "memory": 1, "position": 1, "start": "2026-12-01T14:05:00.000Z", "reserved": false, "reason": "jobs ahead"},
		{"uuid": "019a0000-0003-8000-8000-000000000001", "name": "later", "user": "dev", "cores": 1, "memory": 1, "reserved": false, "reason": "held"}]}],
	"messages": [{"kind": "urn:x", "time": "2026-12-01T12:00:00.000Z", "level": "WARN", "message": "jpsrc doesn't show its queue: it runs an older release"}]}`

// answering is a node that takes the caller for dev, and answers one path with a document.
func answering(t *testing.T, path, document string) (url string, query *string) {
	query = new(string)
	node := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		switch r.URL.Path {
		case "/":
			io.WriteString(w, `{"user": "dev"}`)
		case path:
			*query = r.URL.RawQuery
			io.WriteString(w, document)
		default:
			problem(w, http.StatusNotFound, "there is no such path")
		}
	}))
	t.Cleanup(node.Close)
	return node.URL, query
}

func TestTheQueueIsATableForEachSite(t *testing.T) {
	url, query := answering(t, "/queue", queueAnswer)
	got := starling(t, url, "queue", "--site", "aussrc,uksrc,jpsrc", "--limit", "3")
	assert.Equal(t, 0, got.status)
	assert.Equal(t, "limit=3&site=aussrc%2Cuksrc%2Cjpsrc", *query)
	assert.Equal(t, `
aussrc: 2 running, 0 reserved, 7 queued, 0 held

uksrc: 4 running, 1 reserved, 235 queued, 1 held
POS  ID             JOB      USER     CORES  PRIO          STARTS IN  REASON
  -  019a0000-0001  fit      dev          2             5m reserved   resources
  1  019a0000-0002  python…  transi…    128  urgent  2h05m estimated  jobs ahead
  -  019a0000-0003  later    dev          1                        -  held
and 233 more; --limit lists up to 1000
`[1:], got.out)
	assert.Equal(t, "! jpsrc doesn't show its queue: it runs an older release\n", got.err)
	assert.JSONEq(t, queueAnswer, starling(t, url, "queue", "-o", "json").out)

	assert.Equal(t, 2, starling(t, url, "queue", "uksrc").status)
	assert.Contains(t, starling(t, url, "shares").err, "this node runs an older release")
	url, _ = answering(t, "/queue", `{"sites": []}`)
	assert.Equal(t, 1, starling(t, url, "queue", "--site", "jpsrc").status, "no site has answered")
}

func TestSharesAreATree(t *testing.T) {
	url, _ := answering(t, "/shares", `{"sites": [{"site": "uksrc", "halfLife": "P7D", "more": 0, "accounts": [
		{"path": ["proposal:P-7"], "weight": 3, "share": 0.75, "used": 0.4, "coreHours": 1234.5, "rank": 1, "siblings": 2, "runningCores": 6, "queued": 12},
		{"path": ["proposal:P-7", "user:dev"], "weight": 1, "share": 0.005, "used": 0.1, "coreHours": 300, "rank": 2, "siblings": 2, "runningCores": 2, "queued": 1}]}]}`)
	assert.Equal(t, `
uksrc: usage at all sites, with a half-life of 7d
Usage includes the expected run time of booked and running jobs.
ACCOUNT       WEIGHT  SHARE  USED  CORE-H  STANDING  CORES  QUEUED
proposal:P-7       3   75 %  40 %    1235    1 of 2      6      12
· user:dev         1  0.5 %  10 %     300    2 of 2      2       1
`[1:], starling(t, url, "shares").out)
}

func TestHoldReleaseAndFrontGoOnAfterOneThatFails(t *testing.T) {
	for command, said := range map[string]string{"hold": "held", "release": "released", "front": "at the front of the queue"} {
		n := newFakeNode(t).offering()
		n.sessions[firstID].Phase, n.sessions[nextID].Phase = ivoa.SessionCompleted, ivoa.SessionWaiting
		got := starling(t, n.URL, command, firstID, nextID)
		assert.Equal(t, result{1, nextID + " is " + said + "\n", "starling: " + firstID + ": the job has ended\n"}, got)
		assert.Equal(t, []string{strings.ToUpper(command)}, n.queueChanges)
		assert.Equal(t, 2, starling(t, n.URL, command).status)
	}
}

func TestCancelSelectsOwnSessionsOnAllPages(t *testing.T) {
	waiting := func() *fakeNode {
		n := newFakeNode(t).offering()
		n.sessions[firstID].Phase, n.sessions[nextID].Phase = ivoa.SessionWaiting, ivoa.SessionWaiting
		return n
	}
	n := waiting()
	assert.Equal(t, result{0, "cancelled 2 jobs\n", ""}, starling(t, n.URL, "cancel", "--all"))
	assert.Equal(t, "dev", n.listed[0].Get("owner"), "also if dev is an operator")

	n = waiting()
	n.sessions[firstID].Phase = ivoa.SessionCompleted // since it was listed
	got := starling(t, n.URL, "cancel", "--user", "bob", "--phase", "waiting", "-o", "json")
	assert.Equal(t, 0, got.status)
	assert.JSONEq(t, `{"cancelled": ["`+nextID+`"], "failed": []}`, got.out)
	assert.Equal(t, []string{"bob", "WAITING"}, []string{n.listed[0].Get("owner"), n.listed[0].Get("phase")})

	n = waiting()
	n.sessions[firstID].Meta.UUID = setID // which the node then refuses
	got = starling(t, n.URL, "cancel", "--all")
	assert.Equal(t, []any{1, "cancelled 1 job\n"}, []any{got.status, got.out})
	assert.Contains(t, got.err, "1 job couldn't be cancelled:\n  "+setID)

	n = waiting()
	n.missing = []ivoa.Message{ivoa.NewMessage(noon, ivoa.LevelWarn, "urn:x", "the jobs of jpsrc are missing")}
	assert.Equal(t, result{1, "cancelled 2 jobs\n", "! the jobs of jpsrc are missing\n"}, starling(t, n.URL, "cancel", "--all"))
}

// A script's unset variable must not widen the selection.
func TestCancelRefusesAnUnclearSelection(t *testing.T) {
	n := newFakeNode(t)
	for _, args := range [][]string{{"--all", firstID}, {"--all", "--name", ""}, {"--user", ""}, {"--phase", ""}, {"--phase", "completed"}, {"--all=false"}} {
		assert.Equal(t, 2, starling(t, n.URL, append([]string{"cancel"}, args...)...).status, args)
	}
	assert.Empty(t, n.calls())
}

func TestOffersAndSessionsSayHowSureTheirStartIs(t *testing.T) {
	n := newFakeNode(t).offering()
	n.sessions[firstID].Waiting = &ivoa.Waiting{Start: ivoa.StartReserved}
	n.sessions[nextID].Waiting = &ivoa.Waiting{Start: ivoa.StartEstimated, Ahead: new(int64(235))}
	assert.Contains(t, starling(t, n.URL, "offers", "--", "true").out, "22:00:00 UTC (est.)")
	out := starling(t, n.URL, "offers", "-v", "--", "true").out
	assert.Contains(t, out, firstID+", start reserved\n")
	assert.Contains(t, out, nextID+", start estimated\n")
	assert.Contains(t, starling(t, n.URL, "sessions", nextID).out, "start    22:00:00 UTC (in 10h), estimated, 235 jobs ahead\n")
	n.sessions[nextID].Waiting.Reason = ivoa.ReasonHeld
	assert.Contains(t, starling(t, n.URL, "sessions", nextID).out, "start    when it is released\n")
}

func TestRunTellsALogHowManyJobsAreAhead(t *testing.T) {
	n := newFakeNode(t).offering()
	n.sessions[firstID].Waiting = &ivoa.Waiting{Start: ivoa.StartEstimated, Ahead: new(int64(3))}
	n.phases, n.hold = []ivoa.SessionPhase{ivoa.SessionWaiting, ivoa.SessionCompleted}, make(chan struct{})
	starlingUntil(t, n.URL, func(cancel func(), errs *syncBuffer) {
		defer cancel()
		assert.Eventually(t, func() bool {
			return strings.Contains(errs.String(), "starling: starts in 12 s (estimated, 3 jobs ahead)\n")
		}, 30*time.Second, 10*time.Millisecond)
	}, "run", "--", "true")
}

func TestCancelSelectsOnlyOwnJobsOfANamedProposal(t *testing.T) {
	n := newFakeNode(t)
	starling(t, n.URL, "cancel", "--all", "--proposal", "P-7")
	require.NotEmpty(t, n.listed)
	for _, query := range n.listed {
		assert.Equal(t, []string{"dev", "P-7"}, []string{query.Get("owner"), query.Get("proposal")})
	}
}
