//go:build linux

package slurm

import (
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strings"

	"starling/node/executor/batch"
)

// What sbatch says, in lower case.
var (
	// passing are troubles that pass, after which there is surely no job.
	passing = []string{
		"unable to contact slurm controller", "connection refused", "temporarily unable to accept job", "standby mode",
		"partition in down state", "required partition not available", "required node not available", "requested nodes are busy",
		"submissions disabled", "presently disabled", "rate limit exceeded", "maxjobcount limit reached",
		"reservation not usable now", "due to maintenance reservation",
	}
	// unclear are those after which there may be one: the answer got lost. What goes wrong on the
	// wire bears the name of a function of Slurm's.
	unclear = []string{"slurm_", "socket", "communication", "timed out", "connection", "not connected", "no route to host", "zero bytes", "message", "broken pipe", "network", "temporarily"}
)

var (
	// verdict comes before the controller's last word. Before that are the site's own messages.
	verdict = regexp.MustCompile(`(?:Batch job submission failed|allocation failure): `)
	// limitName is how Slurm names a limit of its accounting.
	limitName = regexp.MustCompile(`\b(?:QOS|Assoc|Max)[A-Z]\w+`)
)

// judge says what a failure of sbatch means for a job.
func judge(failed *commandError) error {
	parts := verdict.Split(failed.said, -1)
	last, plain := strings.ToLower(parts[len(parts)-1]), strings.Join(parts, "")
	has := func(part string) bool { return strings.Contains(last, part) }
	switch limit := limitName.FindString(failed.said); {
	case has("accounting/qos policy") && strings.Contains(limit, "Submit"):
		return fmt.Errorf("%w: the site has reached its job limit in the cluster (%s)", batch.ErrBusy, limit)
	case has("accounting/qos policy") && limit != "":
		return fmt.Errorf("%w: %s", batch.ErrRefused, beyond(limit))
	case slices.ContainsFunc(passing, has):
		return fmt.Errorf("%w: %s", batch.ErrBusy, plain)
	case slices.ContainsFunc(unclear, has):
		return failed
	case len(parts) > 1, has("invalid "), has("unrecognized option"):
		return fmt.Errorf("%w: %s", batch.ErrRefused, plain)
	}
	return failed
}

// tooLong reports whether sbatch has refused a job for its time limit.
func tooLong(err error) bool {
	return errors.Is(err, batch.ErrRefused) && (strings.Contains(err.Error(), "MaxWall") || strings.Contains(err.Error(), "time limit is invalid"))
}

// beyond explains the name of a limit that a job doesn't meet by itself.
func beyond(limit string) string {
	what, how := "resources", "more %s than the site's account in the cluster may have"
	for _, kind := range []struct{ part, what string }{
		{"Wall", "time"}, {"Minutes", "processor time"}, {"Cpu", "cores"}, {"Mem", "memory"}, {"GRES", "GPUs"}, {"Node", "machines"},
	} {
		if strings.Contains(limit, kind.part) {
			what = kind.what
			break
		}
	}
	if strings.HasPrefix(limit, "QOSMin") {
		how = "too few %s for the site's account in the cluster"
	}
	return fmt.Sprintf("it asks for "+how+" (%s)", what, limit)
}
