package when

import (
	"slices"
	"strconv"
	"strings"
)

// SlurmMinutes reads a time limit, rounded up to whole minutes as in Slurm; 0 is no limit. The forms
// are M, M:S, H:M:S, D-H, D-H:M and D-H:M:S.
func SlurmMinutes(value string) (minutes int64, ok bool) {
	if slices.Contains([]string{"-1", "infinite", "unlimited"}, strings.ToLower(value)) {
		return 0, true
	}
	days, clock, hasDays := strings.Cut(value, "-")
	parts, units := strings.Split(days, ":"), []int64{60, 1}
	if hasDays {
		parts, units = append([]string{days}, strings.Split(clock, ":")...), []int64{86400, 3600, 60, 1}
	} else if len(parts) > 2 {
		units = []int64{3600, 60, 1}
	}
	var seconds int64
	for i, part := range parts {
		n, err := strconv.ParseUint(part, 10, 31)
		if err != nil || i == len(units) {
			return 0, false
		}
		seconds += int64(n) * units[i]
	}
	return (seconds + 59) / 60, true
}
