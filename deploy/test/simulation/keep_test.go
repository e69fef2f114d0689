package simulation

import (
	"cmp"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"strings"

	"starling/deploy/test/simulation/evidence"
)

// maxReports is how many failed tests get their stories printed. One fault can fail hundreds.
const maxReports = 4

// testOutput is what a run of the tests has printed.
type testOutput struct {
	byTest map[string]string
	crash  string // from a panic on
}

// splitOutput reads the output of package testing, with or without -v.
func splitOutput(text string) testOutput {
	header := regexp.MustCompile(`^[\s\x16]*(?:=== (?:RUN|PAUSE|CONT|NAME) +|--- (?:FAIL|PASS|SKIP): )(\S*)`)
	output, test := testOutput{byTest: map[string]string{}}, ""
	if at := regexp.MustCompile(`(?m)^(panic: |fatal error: |SIGQUIT: )`).FindStringIndex(text); at != nil {
		text, output.crash = text[:at[0]], text[at[0]:]
	}
	for line := range strings.Lines(text) {
		if found := header.FindStringSubmatch(line); found != nil {
			test = found[1]
			continue
		}
		output.byTest[test] += line
	}
	return output
}

// keepEvidence copies the directories that tests have left in work, and reports each between two lines that .ci/run looks
// for. After a crash they include those of all tests that were running. After an interrupt, those are of no interest.
func keepEvidence(work string, output testOutput, interrupted bool) error {
	left, err := os.ReadDir(work)
	reports := 0
	for _, entry := range left {
		dir := filepath.Join(work, entry.Name())
		test, unnamed := os.ReadFile(filepath.Join(dir, testFile))
		if unnamed != nil || interrupted && !isFrozen(dir) {
			continue
		}
		printed := output.byTest[string(test)] + output.crash
		kept, failure := keep(dir, string(test), printed)
		err = errors.Join(err, failure)
		if kept == "" {
			continue
		}
		fmt.Printf("EVIDENCE of %s: %s\n", test, kept)
		reports++
		if reports <= maxReports {
			fmt.Print(reportOf(kept, printed))
		}
		fmt.Printf("For a job's whole story: go run ./deploy/test/simulation/story %s JOB\nEND OF EVIDENCE\n", kept)
	}
	return err
}

func isFrozen(dir string) bool {
	_, err := os.Stat(filepath.Join(dir, dataDir))
	return err == nil
}

// keep copies a test's directory to where it lasts. After a crash, its live data are as they were at that instant.
func keep(dir, test, printed string) (kept string, err error) {
	parent := cmp.Or(os.Getenv(evidenceVariable), os.TempDir())
	if err := os.MkdirAll(parent, 0o700); err != nil {
		return "", err
	}
	name := regexp.MustCompile(`\W+`).ReplaceAllString(test, "-")
	kept, err = filepath.Abs(filepath.Join(parent, fmt.Sprintf("%.100s-%s", name, filepath.Base(dir))))
	if err != nil {
		return "", err
	}
	if isFrozen(dir) {
		err = os.RemoveAll(filepath.Join(dir, liveDir))
	} else {
		err = os.Rename(filepath.Join(dir, liveDir), filepath.Join(dir, dataDir))
	}
	return kept, errors.Join(err, os.WriteFile(filepath.Join(dir, outputFile), []byte(printed), 0o600), copyTree(dir, kept, map[uint64]string{}))
}

func reportOf(dir, printed string) string {
	e, err := evidence.Read(dir)
	if err != nil {
		return err.Error() + "\n"
	}
	return e.Report(printed)
}
