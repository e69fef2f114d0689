package batch

import (
	"fmt"
	"regexp"
	"strconv"

	"starling/api/despatch"
)

// maxName is how long a job's name may be: as long as a host's, which some systems make of it.
const maxName = 63

// nameOf names the job of an attempt's run: SESSION-ATTEMPT-STEP-MARK. The mark is this
// executor's and the attempt's: others may use the same system, and a node that was restored
// may count its attempts anew.
func (b *Backend) nameOf(d *despatch.Despatch, r *despatch.Run) (string, error) {
	name := fmt.Sprintf("%s-%d-%d-%s%s", d.Session.UUID, d.Attempt, r.Step, b.mark, short(d.HistoryRef))
	if len(name) > maxName || !ours.MatchString(name) {
		return "", fmt.Errorf("the session's UUID %.100q is not a valid name for a job", d.Session.UUID)
	}
	return name, nil
}

// ours are the names of jobs: session, attempt, and the executor's mark.
var ours = regexp.MustCompile(`^([0-9a-z][0-9a-z-]*)-([0-9]+)-[0-9]+-([0-9a-f]{8})[0-9a-f]{8}$`)

// leftOver reports whether a job is this executor's, of an attempt that is settled or given
// up. An attempt's directory says that it isn't from before its first job is submitted.
func (b *Backend) leftOver(name string) bool {
	parts := ours.FindStringSubmatch(name)
	if parts == nil || parts[3] != b.mark {
		return false
	}
	attempt, _ := strconv.Atoi(parts[2])
	dir, err := b.DirOf(parts[1], attempt)
	if err != nil || dir.Open() || b.monitor.Check() != nil {
		return false
	}
	return !dir.Open() // the mount may have returned just before the check
}
