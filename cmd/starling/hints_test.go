package main

import (
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

func TestMistypedFlagsAndCommandsLeadToTheRightOnes(t *testing.T) {
	t.Chdir(t.TempDir())
	require.NoError(t, os.WriteFile("job.sh", []byte("#!/bin/sh\n#STARLING --time 1h\n"), 0o600))
	for line, hint := range map[string]string{
		"run --threads 2":                        "did you mean --cores?\n    starling run --cores 2",
		"run --walltime 30:00":                   "starling run --for 30m",
		"run --depends-on afterok:a:b":           "starling run --after a,b",
		"cancel --running":                       "starling cancel --phase running",
		"run --pty bash -l":                      "starling exec --tty bash -l",
		"download home:a.fits":                   "starling cp -r home:a.fits .",
		"status":                                 "starling jobs  # your jobs\n    starling nodes  # the sites",
		"run --cpsu 2":                           "starling run --cores 2",
		"run --coers 2":                          "starling run --cores 2",
		"run -cores 4":                           "did you mean --cores?\n    starling run --cores 4",
		"run --tim 30":                           "starling run --for 30m",
		"run --timeuot 1m":                       "starling run --timeout 1m",
		"run --gpu 1":                            "starling run --gpus 1",
		"run --mem 4000 --ram 4":                 "starling run --memory 4000M --memory 4",
		"offers --disk-size 50":                  "starling offers --storage 50",
		"run --use-spot":                         "starling run --priority low",
		"run --retry 3 -- ls --cpus":             "starling run --retries 3 -- ls --cpus",
		"allocate P 1 --until 2027-06-30":        "starling allocate --reason TEXT P 1 --last-day 2027-06-30",
		"rnu ls":                                 "mean:\n    starling run ls",
		"submit job.sh":                          "starling run job.sh",
		"launch --cpus 2":                        "starling run --cores 2",
		"scancel 7":                              "starling cancel 7",
		"squeue -u me":                           "starling jobs --help",
		"balance P-7":                            "starling budgets --proposal P-7",
		"report --month 2026-11":                 "starling report --period 2026-11",
		"check a.yaml":                           "starling config check -f a.yaml",
		"run --array 1-6 --max-parallel 2 -- ls": "starling run --array 1-6%2 -- ls",
		"run --max-parallel=2 --each in -- ls":   "starling run --array %2 --each in -- ls",
		"grant P-7 100 EUR":                      "starling allocate proposal:P-7 100 EUR --reason granted",
		"statement user:ben":                     "starling statement --owner user:ben",
		"statement --by user":                    "starling charges --by user",
		"statement --month 2026-12 --csv":        "starling charges --format csv --since 2026-12-01 --until 2027-01-01",
		"allocate P-7 --core-hours 1000":         "starling allocate proposal:P-7 1000 core-hours --reason granted",
		"config check a.yaml":                    "starling config check -f a.yaml",
		"allocate a.csv":                         "--reason TEXT is required, for the record:\n    starling allocate --reason TEXT a.csv",
		"allocate P +500 --until 2027-06-30":     "starling allocate --reason TEXT P +500 --last-day 2027-06-30",
		"refund 01a2 --all":                      "starling refund --reason TEXT 01a2 --all",
		"budgets --all":                          "starling budgets --all-pages",
		"du":                                     "starling ls --stores  # your files\n    starling disks  # everybody's, for operators",
		"du -sh home:":                           "starling ls --stores",
		"report --from 2027-01-01 --to 2027-06-30 --csv": "starling report --period 2027-01..2027-06 --format csv",
		"report --until=2027-07-01 --since=2027-01-01":   "starling report --period 2027-01..2027-06",
		"run --pip job.sh": "starling run --requirements job.sh",

		// These have no line that would do the same.
		"run job.sh":          "did you mean --for?\n`starling run --help` shows how to use it",
		"run --pip six":       "did you mean --requirements?\n`starling run --help` shows how to use it",
		"run --time 0":        "did you mean --for?\n`starling run --help` shows how to use it",
		"run --exclude jpsrc": "starling nodes lists them\n`starling run --help` shows how to use it",
		"drain uksrc":         "(--node URL)\n`starling drain --help` shows how to use it",
		"members add P-7 ben": "to change it\n`starling --help` shows how to use it",
		"report --from 2027-01-15 --to 2027-06-30": "a report is of whole months, as in --period 2027-01..2027-06; starling charges takes any days\n`starling report --help` shows how to use it",
		"proposal add P-7":                         "`starling allocate` gives it a grant\n`starling --help` shows how to use it",
		"run -p debug":                             "did you mean --site?\n`starling run --help` shows how to use it",
		"logs fit --csv":                           "`starling logs --help` shows how to use it",
		"change fit --nodes 2":                     "unknown flag: --nodes\n`starling change --help` shows how to use it",
		"jobs -A":                                  "in -A\n`starling jobs --help` shows how to use it",
		"ms":                                       "`starling commands` lists all\n`starling --help` shows how to use it",
	} {
		got := starling(t, "http://127.0.0.1:1", strings.Fields(line)...)
		assert.Equal(t, 2, got.status, line)
		assert.True(t, strings.HasSuffix(got.err, hint+"\n"), "%s: %s", line, got.err)
	}
}

func TestAGuessAtANewShellLeadsToExec(t *testing.T) {
	assert.Contains(t, starling(t, "http://127.0.0.1:1", "shell", "--cores", "2").err, "\n    starling exec --cores 2 -- bash\n")
}

func TestAWordThatIsTakenDoesWhatOursDoes(t *testing.T) {
	n := newFakeNode(t).offering()
	for typed, meant := range map[string]string{
		"run --print-request --cpus 2 --mem 4000 --time 30 -- true": "run --print-request --cores 2 --memory 4000M --for 30m -- true",
		"run --print-request -c4 --time=1-12 -J fit -- ls --cpus":   "run --print-request --cores 4 --for 36h --name fit -- ls --cpus",
		"run --print-request --nodes 2 --gres gpu:2 -- true":        "run --print-request --machines 2 --gpus 2 -- true",
		"--timeout 5s ps --json --running":                          "jobs -o json --phase running",
		"notebook --print-request":                                  "run --notebook --print-request",
	} {
		got, want := starling(t, n.URL, strings.Fields(typed)...), starling(t, n.URL, strings.Fields(meant)...)
		assert.Zero(t, got.status, "%s: %s", typed, got.err)
		assert.Equal(t, want.out, got.out, typed)
	}
}

func TestALineIsNotRepeatedIfItMayHaveASecretOrSeveralLines(t *testing.T) {
	for _, words := range [][]string{
		{"--token", "hush"}, {"-e", "AWS_SECRET_ACCESS_KEY=hush"}, {"--notify", "https://chat.example.org/hush"}, {"--data", "https://hush@example.org/a"},
		{"--data", "https://example.org/b?X-Amz-Signature=hush"}, {"fetch", "--password", "hush"}, {"fetch", "--api-key=hush"},
		{"curl", "-H", "Authorization: Bearer hush"}, {"sh", "-c", "cd x; TOKEN=hush ./y"}, {"python3", "-c", "import os\nhush"},
	} {
		for _, begin := range [][]string{{"run", "--threads", "2"}, {"submit", "--cores", "2"}} {
			got := starling(t, "http://127.0.0.1:1", append(begin, words...)...)
			assert.Contains(t, got.err, "starling run --help", words)
			assert.NotContains(t, got.err, "hush")
		}
	}
}

func TestALongTimeoutWithoutATimeLimitGetsAWarning(t *testing.T) {
	t.Chdir(t.TempDir())
	require.NoError(t, os.WriteFile("job.sh", []byte("#!/bin/sh\n#STARLING --for 2h\n"), 0o600))
	n := newFakeNode(t)
	for line, warns := range map[string]bool{
		"run --print-request --timeout 8h -- true":          true,
		"exec --print-request --timeout 8h -- true":         true,
		"rerun fit --timeout 8h":                            true,
		"run --print-request --timeout 2m -- true":          false,
		"run --print-request --timeout 8h --for 1h -- true": false,
		"run --print-request --timeout 8h job.sh":           false,
	} {
		got := starling(t, n.URL, strings.Fields(line)...)
		assert.Equal(t, warns, strings.Contains(got.err, "time limit with --for"), "%s: %s", line, got.err)
	}
}

func TestCompletionLeavesOutNamesThatWouldBreakItsLines(t *testing.T) {
	node := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		io.WriteString(w, `{"user": "alice", "proposals": ["P-7", "P-8\nP-9", "P-\u001b[2J", "Q-1"]}`)
	}))
	defer node.Close()
	assert.Equal(t, "P-7\n:36\n", starling(t, node.URL, "__complete", "run", "--proposal", "P").out)
}
