package main

import (
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"starling/accounting"
	"starling/api/client"
	"starling/api/ivoa"
	"starling/cmd/starling/record"
	"starling/node/store"
)

func TestOffersAreATable(t *testing.T) {
	n := newFakeNode(t).offering()
	got := starling(t, n.URL, "offers", "-v", "--cores", "2:8", "--", "echo", "-n", "hello")
	assert.Equal(t, 0, got.status, got.err)
	assert.Equal(t, `
2 offers, good until 12:05:00 UTC (in 5m)
#  SITE  STARTS        FOR  CORES  MEMORY        COST   ENERGY   CARBON
1  dev   in 12 s       10m      2   4 GiB  0.0312 EUR  unknown  unknown
   019a0000-0000-8000-8000-000000000001
   earliest: it starts at once
2  dev   22:00:00 UTC  10m      8  16 GiB    0.02 EUR  unknown  unknown
   019a0000-0000-8000-8000-000000000002
   cheaper later: prices fall at 22:00
`[1:], got.out)
	assert.Equal(t, "accept the best offer with `starling accept "+setID+"`\nreject them with `starling reject "+setID+"`\n", got.err)
	require.Len(t, n.asked, 1)
	assert.Contains(t, n.asked[0], "application/yaml\n")
	assert.Contains(t, n.asked[0], `- "-n"`)
}

// That nothing would really run is said before anybody accepts it.
func TestAnOffersWarningStandsBelowIt(t *testing.T) {
	n := newFakeNode(t).offering()
	n.answer.Offers[1].AddMessages(ivoa.NewMessage(noon, ivoa.LevelWarn, "urn:test", "{site} would simulate this", "site", "dev"))
	got := starling(t, n.URL, "offers", "--", "true")
	assert.Equal(t, 0, got.status, got.err)
	assert.Contains(t, got.out, "unknown\n   ! dev would simulate this\n")
}

func TestANoSaysWhyAndFails(t *testing.T) {
	n := newFakeNode(t).refusing()
	for _, command := range []string{"offers", "run"} {
		got := starling(t, n.URL, command, "--cores", "512", "--", "true")
		assert.Equal(t, 1, got.status)
		assert.Empty(t, got.out)
		assert.Equal(t, "NO: nothing can be offered, because\n✗ dev: 512 cores were asked for, it has 8\n", got.err)
	}
	got := starling(t, n.URL, "offers", "-o", "json", "--", "true")
	assert.Equal(t, 1, got.status)
	assert.Contains(t, got.out, `"result": "NO"`)
}

func TestARequestFileIsSentAsItStands(t *testing.T) {
	n := newFakeNode(t).offering()
	path := filepath.Join(t.TempDir(), "request.xml")
	require.NoError(t, os.WriteFile(path, []byte("<request/>"), 0o600))
	got := starling(t, n.URL, "offers", "-f", path, "-o", "yaml")
	assert.Equal(t, 0, got.status, got.err)
	assert.Equal(t, []string{"application/xml\n<request/>"}, n.asked)
	assert.Contains(t, got.out, "result: \"YES\"")
}

func TestPrintRequestSendsNothing(t *testing.T) {
	n := newFakeNode(t).offering()
	got := starling(t, n.URL, "run", "--print-request", "--", "true")
	assert.Equal(t, 0, got.status, got.err)
	assert.Contains(t, got.out, "kind: "+ivoa.KindProcess)
	got = starling(t, n.URL, "run", "--print-request", "-o", "json", "--", "true")
	assert.Contains(t, got.out, `"kind": "`+ivoa.KindProcess+`"`)
	assert.Empty(t, n.calls())
}

func TestMistakesInTheCommandLineAreExitStatusTwo(t *testing.T) {
	forgotten := filepath.Join(t.TempDir(), "request.yaml")
	require.NoError(t, os.WriteFile(forgotten, []byte("executable: {}\n"), 0o600))
	n := newFakeNode(t)
	for want, args := range map[string][]string{
		"unknown command \"bogus\"; `starling commands` lists all":                         {"bogus"},
		"unknown flag: --verbosity":                                                        {"version", "--verbosity"},
		"unknown flag: --colour":                                                           {"sessions", "--colour"},
		"the id of an offer or an offer set is missing":                                    {"accept"},
		"this command takes the id of one job, not 2":                                      {"logs", firstID, setID},
		"nothing to run: give a command after --, or a request with -f FILE":               {"run"},
		`--cores: "x" is not an amount; write it as 4 or 2:8`:                              {"run", "--cores", "x", "--", "true"},
		forgotten + " is a request, not a program to run: -f " + forgotten + " submits it": {"offers", forgotten},
		"there is no file missing.yaml here; submit a request with -f FILE, or run a program of that name with -- missing.yaml": {"offers", "missing.yaml"},
		"give either -f a.yaml or a command, not both":                                                           {"run", "-f", "a.yaml", "--", "true"},
		"--cores can't be combined with -f a.yaml":                                                               {"offers", "-f", "a.yaml", "--cores", "1"},
		`--format: "csv" is not table, json or yaml`:                                                             {"queue", "-o", "csv"},
		`--node: "nowhere" is not the URL of a node; write it as http://127.0.0.1:7733`:                          {"sessions", "--node", "nowhere"},
		`required flag(s) "user" not set`:                                                                        {"token"},
		"--user: the name is empty":                                                                              {"token", "--user", ""},
		"--max-cost: -1 is not a valid cost; leave it out for no limit":                                          {"run", "--max-cost", "-1", "--", "true"},
		`invalid argument "0" for "--limit" flag: it must be a whole number, 1 or more`:                          {"history", "--limit", "0"},
		`invalid argument "2,5" for "--max-cost" flag: it must be a number, such as 2.5`:                         {"run", "--max-cost", "2,5", "--", "true"},
		`invalid argument "0.5EUR" for "--max-cost" flag: it must be a number, such as 0.5`:                      {"run", "--max-cost", "0.5EUR", "--", "true"},
		`invalid argument "30" for "--timeout" flag: it must be a duration with a unit, such as 30s, 10m or 24h`: {"sessions", "--timeout", "30"},
		`invalid argument "x" for "--days" flag: it must be a whole number`:                                      {"keygen", "node", "--days", "x", "a"},
		`invalid argument "ja" for "--all" flag: it must be true or false`:                                       {"sessions", "--all=ja"},
		"NAME is missing: starling data NAME...":                                                                 {"data"},
		"NODE is missing: starling nodes revoke NODE":                                                            {"nodes", "revoke"},
		"too many arguments: starling keygen node NAME":                                                          {"keygen", "node", "a", "b"},
		"the id of a job is missing":                                                                             {"cancel"},
		"--data: there is no directory /nowhere; give the data directory of the node that the token is for": {
			"token", "--user", "alice", "--data", "/nowhere"},
		`--set: "a" is not KEY=VALUE`: {"serve", "--set", "a"},
	} {
		got := starling(t, n.URL, args...)
		assert.Equal(t, 2, got.status, args)
		assert.Contains(t, got.err, "starling: "+want+"\n")
		assert.Contains(t, got.err, "--help` shows how to use it")
		assert.Empty(t, got.out)
	}
	assert.Empty(t, n.calls(), "nothing was asked of the node")
}

func TestWhatNoSessionIsCalledIsAMistakeInTheCommandLine(t *testing.T) {
	n := newFakeNode(t)
	for _, command := range []string{"cancel", "explain", "files", "history", "sessions", "accept", "refund"} {
		args := []string{command, "x"}
		if command == "refund" {
			args = append(args, "1", "--reason", "y")
		}
		got := starling(t, n.URL, args...)
		assert.Equal(t, 2, got.status, command)
		assert.Contains(t, got.err, "starling: no job has the id or the name \"x\"; `starling jobs` lists yours\n", command)
	}
}

func TestRerunOfACrateWithoutItsSlashSaysSo(t *testing.T) {
	n, dir := newFakeNode(t), t.TempDir()
	t.Chdir(filepath.Dir(dir))
	name := filepath.Base(dir)
	assert.NotContains(t, starling(t, n.URL, "rerun", name).err, "add a slash")
	require.NoError(t, os.WriteFile(filepath.Join(dir, "ro-crate-metadata.json"), nil, 0o600))
	got := starling(t, n.URL, "rerun", name)
	assert.Equal(t, 2, got.status)
	assert.Contains(t, got.err, "add a slash: `starling rerun "+name+"/`")
}

func TestANodeThatIsDownIsSaidSo(t *testing.T) {
	n := newFakeNode(t)
	n.Close()
	got := starling(t, n.URL, "sessions")
	assert.Equal(t, 1, got.status)
	assert.Equal(t, "starling: no node answers at "+n.URL+" — is `starling serve` running? Choose another node with --node\n", got.err)
}

func TestAcceptTakesAnOfferOrTheBestOfASet(t *testing.T) {
	n := newFakeNode(t).offering()
	got := starling(t, n.URL, "accept", setID, "--best")
	assert.Equal(t, 0, got.status, got.err)
	assert.Equal(t, firstID+" is ACCEPTED: starts in 12 s at dev\n", got.out)

	got = starling(t, n.URL, "accept", firstID)
	assert.Equal(t, 1, got.status)
	assert.Equal(t, "starling: job "+firstID+" is ACCEPTED; it can't be ACCEPTED any more\n", got.err)

	got = starling(t, n.URL, "accept", setID, "--pick", "cheapest", "-o", "json")
	assert.Equal(t, 0, got.status, got.err)
	assert.Contains(t, got.out, nextID)

	got = starling(t, n.URL, "accept", "019a0000-0000-8000-8000-00000000dead")
	assert.Equal(t, 1, got.status)
	assert.Contains(t, got.err, "019a0000-0000-8000-8000-00000000dead is not the id of any of your offers or offer sets")

	got = starling(t, n.URL, "accept", setID, "--pick", "3")
	assert.Equal(t, 1, got.status)
	assert.Contains(t, got.err, "there is no offer 3, only 2 offers")

	got = starling(t, n.URL, "accept", setID, "--pick", "nicest")
	assert.Equal(t, 2, got.status)
}

func TestRejectGivesBackAWholeSet(t *testing.T) {
	n := newFakeNode(t).offering()
	n.sessions[nextID].Phase = ivoa.SessionExpired
	got := starling(t, n.URL, "reject", setID)
	assert.Equal(t, 0, got.status, got.err)
	assert.Equal(t, "1 offer given back\n", got.err)
	assert.Equal(t, ivoa.SessionRejected, n.sessions[firstID].Phase)
}

func TestRejectPrintsTheSetForPrograms(t *testing.T) {
	n := newFakeNode(t).offering()
	n.sessions[nextID].Phase = ivoa.SessionExpired
	got := starling(t, n.URL, "reject", "-o", "json", setID)
	require.Equal(t, 0, got.status, got.err)
	var set ivoa.OfferSet
	_, err := ivoa.Decode(ivoa.JSON, []byte(got.out), ivoa.Limits{}, &set)
	require.NoError(t, err)
	require.Len(t, set.Offers, 2)
	assert.Equal(t, ivoa.SessionRejected, set.Offers[0].Phase)
	assert.Equal(t, ivoa.SessionExpired, set.Offers[1].Phase)
}

func TestCancelGoesOnAfterOneThatFails(t *testing.T) {
	n := newFakeNode(t).offering()
	n.sessions[firstID].Phase, n.sessions[nextID].Phase = ivoa.SessionCompleted, ivoa.SessionRunning
	got := starling(t, n.URL, "cancel", firstID, nextID)
	assert.Equal(t, 1, got.status)
	assert.Equal(t, nextID+" is CANCELLED\n", got.out)
	assert.Contains(t, got.err, "job "+firstID+" is COMPLETED; it can't be CANCELLED any more")
}

func TestSessionsAreATableOfOneOrAllPages(t *testing.T) {
	n := newFakeNode(t).offering()
	n.sessions[firstID].NeedMeta().Name = strings.Repeat("a long name ", 10)
	got := starling(t, n.URL, "sessions")
	assert.Equal(t, 0, got.status, got.err)
	assert.Equal(t, `
ID             NAME                                 PHASE    SITE  CREATED (UTC)
019a0000-0000  a long name a long name a long…      OFFERED  dev        12:00:00
`[1:], got.out)
	assert.Equal(t, "there are more entries: use --all-pages to show them all\n", got.err)

	got = starling(t, n.URL, "sessions", "--all-pages")
	assert.Contains(t, got.out, nextID)
	assert.Empty(t, got.err)
}

// Newer nodes than the fake one send rows, and say where the next page is before they send them.
func TestListsAreMadeOfRows(t *testing.T) {
	second := false
	node := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		assert.Contains(t, r.Header.Get("Accept"), ivoa.RowsType)
		assert.Equal(t, "1000", r.URL.Query().Get("limit"))
		w.Header().Set("Content-Type", ivoa.RowsType)
		kind := strings.TrimPrefix(r.URL.Path, "/")
		if second = r.URL.Query().Has("cursor"); !second {
			w.Header().Set("Link", "</"+kind+`?cursor=x&limit=1000>; rel="next"`)
		}
		io.WriteString(w, map[string]string{
			"sessions false": `{"rows":[{"uuid":"` + nextID + `","name":"fit","phase":"RUNNING","created":"2026-12-01T11:00:00.000Z","summary":"echo","site":"beta","simulated":true,"user":"bob"}],"next":"/sessions?cursor=x&limit=1000"}`,
			"sessions true":  `{"rows":[{"uuid":"` + firstID + `","phase":"COMPLETED","repeats":{"completed":2,"failed":1,"missed":0,"most":3}}]}`,
			"history false":  `{"rows":[{"historyRef":"` + nextID + `","phase":"COMPLETED","opened":"2026-12-01T11:00:00.000Z","ended":"2026-12-01T11:00:05.000Z","charged":{"name":"monetary","amount":"0.5","unit":"EUR"}}],"next":"/history?cursor=x&limit=1000"}`,
			"history true":   `{"rows":[{"historyRef":"` + firstID + `","phase":"RUNNING","opened":"2026-12-01T10:00:00.000Z","pending":true}]}`,
		}[fmt.Sprint(kind, " ", second)])
	}))
	t.Cleanup(node.Close)
	got := starling(t, node.URL, "sessions", "--all-pages")
	assert.Equal(t, 0, got.status, got.err)
	assert.Equal(t, `
ID                                    NAME  COMMA…  PHASE      SITE              RUNS           USER
019a0000-0000-8000-8000-000000000002  fit   echo    RUNNING    beta (simulated)                 bob
019a0000-0000-8000-8000-000000000001                COMPLETED                    2/3, 1 failed
`[1:], got.out)
	got = starling(t, node.URL, "history", "--all-pages")
	assert.Equal(t, 0, got.status, got.err)
	assert.Equal(t, `
ATTEMPT                               PHASE      OPENED (UTC)  TOOK  CHARG…  ON RECORD
019a0000-0000-8000-8000-000000000002  COMPLETED      11:00:00   5 s    0.5…
019a0000-0000-8000-8000-000000000001  RUNNING        10:00:00                pending
`[1:], got.out)
}

// What is missing is said, once for all pages; what a site refuses by its rules only to
// programs.
func TestSessionsSayWhatIsMissing(t *testing.T) {
	n := newFakeNode(t).offering()
	n.missing = []ivoa.Message{
		ivoa.NewMessage(noon, ivoa.LevelWarn, "urn:x", "{site} is left out", "site", "beta"),
		ivoa.NewMessage(noon, ivoa.LevelInfo, "urn:x", "{site} takes no alice", "site", "gamma"),
	}
	got := starling(t, n.URL, "sessions", "--all-pages")
	assert.Equal(t, "! beta is left out\n", got.err)
	got = starling(t, n.URL, "sessions", "-o", "json")
	assert.Contains(t, got.out, "gamma takes no alice")
}

// Operators see whose the sessions of others are.
func TestSessionsOfOthersNameTheirUsers(t *testing.T) {
	n := newFakeNode(t).offering()
	n.sessions[firstID].AddMessages(ivoa.NewMessage(noon, ivoa.LevelInfo, store.MessageUser, "it is {user}'s", "user", "alice"))
	got := starling(t, n.URL, "sessions")
	assert.Contains(t, got.out, "USER")
	assert.Contains(t, got.out, "alice")
}

func TestExecutorsAreATable(t *testing.T) {
	n := newFakeNode(t)
	n.workers = `{"executors": [
		{"uuid": "x", "name": "lab-7", "kinds": ["urn:starling:executable:process-1.0", "` + ivoa.KindDockerContainer + `", "` + ivoa.KindSimpleData + `"],
		 "capacity": {"cores": 16, "memory": 64, "storage": 500, "gpus": 2}, "alive": true, "lastSeen": "2026-12-01T11:59:57Z", "running": 3,
		 "attributes": {"gpu-model": ["NVIDIA A100"]}, "shared": true},
		{"uuid": "y", "name": "night", "kinds": ["urn:starling:executable:sequence-1.0"], "simulated": true,
		 "windows": [{"start": "2026-11-30T18:00:00Z", "end": "2026-12-01T06:00:00Z"}, {"start": "2026-12-01T18:00:00Z", "end": "2026-12-02T06:00:00Z"}],
		 "capacity": {"cores": 1, "memory": 1, "storage": 1, "gpus": 0}, "alive": false, "lastSeen": "2026-12-01T11:50:00Z", "running": 0}]}`
	got := starling(t, n.URL, "executors")
	assert.Equal(t, 0, got.status, got.err)
	assert.Equal(t, `
NAME   CAPACITY           RUNNING           SEEN  WORKS
lab-7  16c 64G 500G 2gpu        3        3 s ago  always
   runs programs, containers
   gpu-model: NVIDIA A100
   others use its machines too: starts are expected, not promised
night  1c 1G 1G                 0  10m ago, lost  from 18:00:00 UTC
   simulates observing sequences
`[1:], got.out)
	assert.Contains(t, inPipe(t, n.URL, "executors"), "runs process, docker-container; stages simple-data\n")
	assert.Contains(t, starling(t, n.URL, "executors", "-o", "json").out, `"lastSeen": "2026-12-01T11:59:57Z"`)
}

func TestExecutorsSayWhenTheyAreDrained(t *testing.T) {
	n := newFakeNode(t)
	executor := func(name, closures string) string {
		return `{"uuid": "x", "name": "` + name + `", "kinds": ["urn:starling:executable:process-1.0"], "capacity": {"cores": 8, "memory": 16, "storage": 100}, "alive": true,
			"lastSeen": "2026-12-01T11:59:57Z", "running": 0, "closures": [` + closures + `]}`
	}
	const node = `{"from": "2026-12-24T18:00:00Z", "to": "2026-12-27T08:00:00Z", "reason": "new disks"}`
	n.workers = `{"executors": [` + executor("vm-process", `{"executor": "vm-process", "from": "2026-12-01T11:00:00Z", "by": "oscar"}, `+node) + `,` + executor("lab-7", node) + `]}`
	got := starling(t, n.URL, "executors")
	assert.Equal(t, 0, got.status, got.err)
	assert.Equal(t, `
NAME        CAPACITY     RUNNING     SEEN  WORKS
vm-process  8c 16G 100G        0  3 s ago  drained
   runs programs
   executor vm-process takes no new work
   the node takes no new work from 24 Dec 18:00 UTC until 27 Dec 08:00 UTC: new
   disks
lab-7       8c 16G 100G        0  3 s ago  until 24 Dec 18:00 UTC
   runs programs
   the node takes no new work from 24 Dec 18:00 UTC until 27 Dec 08:00 UTC: new
   disks
`[1:], got.out)
}

func TestFilesAreListedAndFetched(t *testing.T) {
	n := newFakeNode(t)
	sum := sha256.Sum256([]byte("12 stars\n"))
	n.content["maps/a b.txt"] = "12 stars\n"
	n.files = []client.File{{Name: "maps/a b.txt", Bytes: 9, SHA256: hex.EncodeToString(sum[:]), Modified: noon}}
	got := starling(t, n.URL, "files", firstID)
	assert.Equal(t, "NAME          SIZE  MODIFIED (UTC)  SHA256\nmaps/a b.txt   9 B        12:00:00  "+hex.EncodeToString(sum[:6])+"…\n", got.out)

	dir := filepath.Join(t.TempDir(), "results")
	got = starling(t, n.URL, "files", firstID, "--all", "-d", dir)
	assert.Equal(t, 0, got.status, got.err)
	text, err := os.ReadFile(filepath.Join(dir, "maps", "a b.txt"))
	require.NoError(t, err)
	assert.Equal(t, "12 stars\n", string(text))

	got = starling(t, n.URL, "files", firstID, "--get", "none")
	assert.Equal(t, 1, got.status)
	assert.Contains(t, got.err, `the job has no file "none"`)
}

func TestAFileWithAWrongChecksumIsNotKept(t *testing.T) {
	n := newFakeNode(t)
	n.content["a"] = "changed"
	n.files = []client.File{{Name: "a", Bytes: 7, SHA256: strings.Repeat("0", 64)}}
	dir := t.TempDir()
	got := starling(t, n.URL, "files", firstID, "--all", "-d", dir)
	assert.Equal(t, 1, got.status)
	assert.Contains(t, got.err, "the file was corrupted in transfer")
	left, err := os.ReadDir(dir)
	require.NoError(t, err)
	assert.Empty(t, left)
}

func TestAFileThatLeadsOutOfTheDirectoryIsRefused(t *testing.T) {
	n := newFakeNode(t)
	dir := t.TempDir()
	require.NoError(t, os.Symlink(t.TempDir(), filepath.Join(dir, "link")))
	for name, want := range map[string]string{
		"../a": "would be written outside", "/etc/a": "would be written outside", "x/../../a": "would be written outside", "": "would be written outside",
		"link/a": "link is a link or a file, where a directory is needed",
	} {
		n.files = []client.File{{Name: name}}
		got := starling(t, n.URL, "files", firstID, "--all", "-d", dir)
		assert.Equal(t, 1, got.status, name)
		assert.Contains(t, got.err, want)
	}
	for _, call := range n.calls() {
		assert.NotContains(t, call, "/files/", "nothing was asked for but the list")
	}
}

func TestHistoryIsATable(t *testing.T) {
	n := newFakeNode(t)
	n.history = `{"history": [{"historyRef": "` + firstID + `", "phase": "COMPLETED", "opened": "2026-12-01T11:00:00.000Z",
		"ended": "2026-12-01T11:01:12.000Z", "owners": {"user": {"id": "dev"}},
		"charges": [{"name": "energy", "amount": "1", "unit": "kWh"}, {"name": "monetary", "amount": "0.0312", "unit": "EUR"}]}]}`
	got := starling(t, n.URL, "history")
	assert.Equal(t, 0, got.status, got.err)
	assert.Equal(t, `
ATTEMPT        PHASE      OPENED (UTC)   TOOK     CHARGED
019a0000-0000  COMPLETED      11:00:00  1m12s  0.0312 EUR
`[1:], got.out)

	got = starling(t, n.URL, "history", "-o", "json")
	assert.Contains(t, got.out, `"historyRef": "`+firstID+`"`)
}

func TestOneAttemptIsShownInFull(t *testing.T) {
	a, out, _ := testApp(t, "")
	charge, err := accounting.NewQuantity("monetary", "0.0312", "EUR")
	require.NoError(t, err)
	require.NoError(t, record.PrintEntry(a, &accounting.HistoryEntry{
		HistoryRef: firstID, Session: nextID, Phase: accounting.Failed, Attempt: 2, Node: "dev", ExecutorName: "process",
		Owners: accounting.Owners{User: accounting.Party{ID: "alice"}, Proposal: accounting.Party{ID: "p1"}}, Period: "2026B",
		Opened: accounting.At(noon), Ended: accounting.At(noon.Add(72 * time.Second)),
		Charges: []accounting.Quantity{charge},
		Failure: &accounting.Failure{Message: strings.Repeat("the disk is full ", 6)},
		Files:   []accounting.File{{Name: "a", Bytes: 1}, {Name: "a", Bytes: 2048}},
	}))
	assert.Equal(t, `
attempt   019a0000-0000-8000-8000-000000000001
job       019a0000-0000-8000-8000-000000000002, attempt 2
phase     FAILED
site      dev
executor  process
user      alice
paid by   proposal:p1, 2026B
opened    12:00:00 UTC
ended     12:01:12 UTC
took      1m12s
charged   0.0312 EUR
failure   the disk is full the disk is full the disk is full the disk is full
          the disk is full the disk is full
file      a, 2.0 KiB
`[1:], out.String())
}

func TestAnAttemptOfATelescopeIsShownInFull(t *testing.T) {
	a, out, _ := testApp(t, "")
	require.NoError(t, record.PrintEntry(a, &accounting.HistoryEntry{
		HistoryRef: firstID, Session: nextID, Phase: accounting.Abandoned, Attempt: 1, Node: "dev", ExecutorName: "lt-1",
		Owners: accounting.Owners{User: accounting.Party{ID: "alice"}}, Period: "2026B", Opened: accounting.At(noon),
		Actions: []accounting.Action{{ID: "run", Started: accounting.At(noon), Failed: accounting.At(noon), Message: "cloud"}},
		Exposures: []accounting.Exposure{{ID: "E1", Start: accounting.At(noon), End: accounting.At(noon.Add(time.Minute)),
			Files: []accounting.File{{Name: "e1.fits", Location: "https://a/e1.fits", Bytes: 2048}}}},
		Omitted: 3,
		Failure: &accounting.Failure{Code: 660, Message: "cloud", Retry: true, VetoSeconds: 3600},
	}))
	assert.Equal(t, `
attempt   019a0000-0000-8000-8000-000000000001
job       019a0000-0000-8000-8000-000000000002, attempt 1
phase     ABANDONED
site      dev
executor  lt-1
user      alice
paid by   user:alice, 2026B
opened    12:00:00 UTC
failure   cloud, code 660, to be tried again, not within 1h
action    run, failed: cloud
exposure  E1, 12:00:00 UTC, 1m
          e1.fits, 2.0 KiB, https://a/e1.fits
and       3 more reports: starling history 019a0000-0000-8000-8000-000000000001
          --updates --all-pages
`[1:], out.String())
}

func TestOneSessionIsShownInWords(t *testing.T) {
	n := newFakeNode(t).offering()
	got := starling(t, n.URL, "sessions", nextID)
	assert.Equal(t, 0, got.status, got.err)
	assert.Equal(t, `
job      019a0000-0000-8000-8000-000000000002
phase    OFFERED
expires  12:05:00 UTC (in 5m)
site     dev
start    22:00:00 UTC (in 10h)
for      10m
cores    8
memory   16 GiB
cost     0.02 EUR
`[1:], got.out)
}

func TestLogsAreTheSessionsOwnBytes(t *testing.T) {
	n := newFakeNode(t).offering()
	n.stdout, n.stderr = "\x1b[1mbold\x1b[0m", "warning"
	assert.Equal(t, "\x1b[1mbold\x1b[0m", starling(t, n.URL, "logs", firstID).out)
	assert.Equal(t, "warning", starling(t, n.URL, "logs", "--stderr", firstID).out)
}

func TestATokenIsIssuedSavedAndSent(t *testing.T) {
	n := newFakeNode(t).offering()
	a, out, errs := testApp(t, n.URL)
	require.Equal(t, 0, execute(t.Context(), a, []string{"token", "--user", "alice", "--data", t.TempDir(), "--save"}), errs)
	assert.Empty(t, out.String())
	path := regexp.MustCompile(`saved in (\S+);`).FindStringSubmatch(errs.String())[1]
	require.Equal(t, 0, execute(t.Context(), a, []string{"sessions"}), errs)
	assert.True(t, strings.HasPrefix(n.auth, "Bearer ey"), n.auth)

	require.NoError(t, os.Chmod(path, 0o644))
	assert.Equal(t, 1, execute(t.Context(), a, []string{"sessions"}))
	assert.Contains(t, errs.String(), "others can read the token in "+path+": chmod 600 "+path)
}

func TestWhoMaySeeAllExecutorsIsToldThatThereAreNone(t *testing.T) {
	n := newLedgerNode(t, map[string]string{"GET /executors": `{"executors": []}`, "GET /": `{"user": "olga", "roles": ["user", "operator"]}`})
	assert.Equal(t, result{0, "", "there are no executors\n"}, starling(t, n.URL, "executors"))
	n.answers["GET /"] = `{"user": "alice", "roles": ["user"]}`
	assert.Equal(t, result{0, "", "no executors that you may see: only operators see all\n"}, starling(t, n.URL, "executors"))
}

func TestResizeSaysWhatTheExecutorsShareAndWhenThereAreNone(t *testing.T) {
	n := newLedgerNode(t, map[string]string{"POST /maintenance/capacity": `{"cores": 2, "memory": 8, "storage": 100, "gpus": 0}`})
	assert.Equal(t, "the node's own executors share 2c 8G 100G\n", starling(t, n.URL, "resize", "cores=2").out)
	n.answers["POST /maintenance/capacity"] = `{"cores": 2, "memory": 8, "storage": 100, "gpus": 0, "messages": ["there are none"]}`
	assert.Equal(t, "there are none\n", starling(t, n.URL, "resize", "cores=2").out)
}

func TestConfigIsPrintedAndChecked(t *testing.T) {
	path := filepath.Join(t.TempDir(), "node.yaml")
	require.NoError(t, os.WriteFile(path, []byte("name: dev\noffers:\n  hold: 1s\n"), 0o600))
	got := starling(t, "", "config", "check", "-f", path)
	assert.Equal(t, 1, got.status)
	assert.Contains(t, got.err, "node.yaml:3: offers.hold: unknown key")

	reference := starling(t, "", "config")
	require.NoError(t, os.WriteFile(path, []byte(reference.out), 0o600))
	got = starling(t, "", "config", "check", "-f", path, "--dev")
	assert.Equal(t, 0, got.status, got.err)
	got = starling(t, "", "config", "check", "-f", path, "-o", "json")
	assert.Equal(t, 1, got.status, "nobody could log in")
	assert.Contains(t, got.out, `"valid": false`)
	assert.Contains(t, got.err, "auth.issuers: is needed")

	require.NoError(t, os.WriteFile(path, []byte("capacity: {cores: 4}\n"), 0o600))
	assert.Equal(t, 1, starling(t, "", "config", "check", "-f", path).status)
	got = starling(t, "", "config", "check", "-f", path, "--executor")
	assert.Equal(t, 0, got.status, got.err)
	assert.Contains(t, got.out, "the configuration is valid for an executor")
	assert.NotContains(t, got.out, "7733", "there is no such node")
	assert.JSONEq(t, `{"valid": true}`, starling(t, "", "config", "check", "-f", path, "--executor", "-o", "json").out)

	require.NoError(t, os.WriteFile(path, []byte("executors: [slurm]\nexecutor: {slurm: {directory: /tmp/starling, partition: \"astro,long\"}}\n"+
		"policy: {rules: [{name: gpus, when: 'offer.gpus > 0.0', then: queue, queue: {partition: gpu}}]}\ntls: {certificate: none.pem, key: none.key}\n"), 0o600))
	got = starling(t, "", "config", "check", "-f", path, "--dev")
	assert.Contains(t, got.err, `policy.rules[0].queue.partition: "gpu" is not in executor.slurm.partition, "astro,long"`)
	require.NoError(t, os.WriteFile(path, []byte("tls: {certificate: none.pem, key: none.key}\n"), 0o600))
	got = starling(t, "", "config", "check", "-f", path, "--dev")
	assert.Equal(t, 1, got.status)
	assert.Contains(t, got.err, "none.pem")
}

func TestCompletionKnowsTheSessions(t *testing.T) {
	n := newFakeNode(t).offering()
	n.sessions[firstID].NeedMeta().Name = "counts"
	got := starling(t, n.URL, "__complete", "accept", "019")
	assert.Equal(t, "019a0000-0000\tOFFERED counts\n:36\n", got.out)
	got = starling(t, n.URL, "__complete", "accept", "co")
	assert.Equal(t, "counts\tOFFERED\n:36\n", got.out)
	got = starling(t, n.URL, "__complete", "cancel", "019")
	assert.Equal(t, ":36\n", got.out, "an offer can't be cancelled")
}

func TestConnectPrintsALinkForTheOneConnectorThereIs(t *testing.T) {
	n := newFakeNode(t).offering()
	session := n.sessions[firstID]
	session.Phase = ivoa.SessionRunning
	at := func(name string) string { return n.URL + "/sessions/" + firstID + "/connect/" + name + "/" }
	add := func(name string, status ivoa.ConnectorStatus) {
		session.Connectors = append(session.Connectors, ivoa.Connector{Protocol: "HTTP", Status: status, Location: at(name)})
	}
	session.Connectors = []ivoa.Connector{{Protocol: "HTTP", Status: ivoa.ConnectorAvailable, Location: n.URL + "/sessions/" + firstID + "/stdout"}}
	got := starling(t, n.URL, "connect", firstID)
	assert.Equal(t, 1, got.status)
	assert.Contains(t, got.err, "is RUNNING and has no connector that a browser can open")

	add("old", ivoa.ConnectorFinished)
	session.Connectors = append(session.Connectors, ivoa.Connector{Protocol: "TCP", Status: ivoa.ConnectorAvailable, Location: "tcp://172.18.0.2:5432"})
	got = starling(t, n.URL, "connect", firstID)
	assert.Equal(t, 1, got.status)
	assert.Contains(t, got.err, "old (FINISHED), tcp://172.18.0.2:5432 (TCP, from within the site's network)")

	add("lab", ivoa.ConnectorAvailable)
	got = starling(t, n.URL, "connect", firstID)
	assert.Equal(t, result{out: "https://pages.example/lab\n"}, got)

	add("tree", ivoa.ConnectorAvailable)
	got = starling(t, n.URL, "connect", firstID)
	assert.Equal(t, 1, got.status)
	assert.Contains(t, got.err, "name one: lab, tree")
	got = starling(t, n.URL, "connect", firstID, "tree", "-o", "json")
	assert.Equal(t, 0, got.status)
	assert.Contains(t, got.out, `"url": "https://pages.example/tree"`)
}
