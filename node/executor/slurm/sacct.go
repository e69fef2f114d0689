//go:build linux

package slurm

import (
	"context"
	"slices"
	"strconv"
	"strings"
	"time"
)

// recordFormat is what sacct tells of a job. Its user is root for the first seconds.
const recordFormat = "Submit,State,Start,ElapsedRaw,User"

// recordOf asks Slurm's accounting, which keeps a job after squeue has forgotten it, and alone knows who has cancelled it.
// It may be some seconds behind.
func (s *System) recordOf(ctx context.Context, job submission) (record listed, found bool, err error) {
	if job.ID == "" {
		return record, false, nil
	}
	text, err := s.run(ctx, "", "sacct", "--allusers", "--allocations", "--duplicates", "--noheader", "--parsable2", "--jobs="+job.ID, "--format="+recordFormat)
	records := parseRecords(text)
	at := slices.IndexFunc(records, job.mayHaveMade)
	if at < 0 {
		return record, false, err
	}
	record = records[at]
	record.id, record.name, record.uid = job.ID, job.Name, job.UID
	return record, true, nil
}

func parseRecords(text string) (all []listed) {
	for line := range strings.Lines(text) {
		f := strings.Split(strings.TrimSpace(line), "|")
		if len(f) != 5 {
			continue
		}
		state, by, _ := strings.Cut(f[1], " by ")
		record := listed{submitted: instant(f[0]), state: state, start: instant(f[2]), elapsed: time.Duration(number(f[3])) * time.Second, login: f[4]}
		if uid, err := strconv.Atoi(by); err == nil {
			record.cancelledBy = &uid
		}
		all = append(all, record)
	}
	return all
}
