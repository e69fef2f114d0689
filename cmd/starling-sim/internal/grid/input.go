package grid

import (
	"cmp"
	"errors"
	"fmt"
	"math"
	"slices"

	"starling/scheduling"
	"starling/scheduling/workload"
)

// epoch is the instant at which a log starts. To the scheduler, the instant 0 means "never".
const epoch = scheduling.Instant(scheduling.Day)

// job is a job of the log. It takes one core.
type job struct {
	submit      scheduling.Instant
	booked, run scheduling.Span
	user, home  int
}

// input is a log with its users and sites numbered from 0.
type input struct {
	jobs  []job // in the order of submission
	users int
	work  []float64 // core-seconds, by home site
}

// newInput takes the jobs that have a run time and were submitted within a span (0: all).
func newInput(trace *workload.Trace, within scheduling.Span) (*input, error) {
	lines := slices.Clone(trace.Jobs)
	lines = slices.DeleteFunc(lines, func(j workload.Job) bool { return j.Run <= 0 || j.Submit < 0 })
	slices.SortStableFunc(lines, func(a, b workload.Job) int { return cmp.Compare(a.Submit, b.Submit) })
	in, users, sites := &input{}, map[string]int{}, map[string]int{}
	for _, j := range lines {
		since := seconds(j.Submit - lines[0].Submit)
		if within > 0 && since > within {
			break
		}
		if cores := max(j.AllocatedProcs, j.RequestedProcs); cores > 1 {
			return nil, fmt.Errorf("line %d: the job takes %d processors; only logs of serial jobs can be replayed", j.Line, cores)
		}
		if j.Partition == "" {
			return nil, fmt.Errorf("line %d: the job has no site (field 16)", j.Line)
		}
		booked := j.RequestedTime
		if booked <= 0 {
			booked = j.Run
		}
		in.jobs = append(in.jobs, job{epoch.Add(since), seconds(booked), seconds(min(j.Run, booked)), number(users, j.User), number(sites, j.Partition)})
	}
	if len(in.jobs) == 0 || in.span() == 0 {
		return nil, errors.New("the log needs jobs with a run time that were submitted at different times")
	}
	in.users, in.work = len(users), make([]float64, len(sites))
	for _, j := range in.jobs {
		in.work[j.home] += inSeconds(j.run)
	}
	return in, nil
}

func seconds(n int64) scheduling.Span { return scheduling.Span(n) * scheduling.Second }

func inSeconds(s scheduling.Span) float64 { return float64(s) / float64(scheduling.Second) }

// number numbers names in the order of their first appearance.
func number(numbers map[string]int, name string) int {
	if _, known := numbers[name]; !known {
		numbers[name] = len(numbers)
	}
	return numbers[name]
}

// span is the time from the first submission to the last.
func (in *input) span() scheduling.Span { return in.jobs[len(in.jobs)-1].submit.Sub(epoch) }

// demand is the number of cores that the jobs would keep busy if their work were spread evenly over the span.
func (in *input) demand() float64 { return sum(in.work) / inSeconds(in.span()) }

// divide shares cores among the sites in proportion to their work, with at least one each. Apart from rounding, all
// sites then have the same load, so a federation gains from bursts rather than from sites that are always too small.
func (in *input) divide(cores int64) ([]int64, error) {
	if cores < int64(len(in.work)) {
		return nil, fmt.Errorf("%d cores are too few for %d sites", cores, len(in.work))
	}
	byWork := make([]int, len(in.work))
	for i := range byWork {
		byWork[i] = i
	}
	slices.SortStableFunc(byWork, func(a, b int) int { return cmp.Compare(in.work[a], in.work[b]) })
	sizes, work := make([]int64, len(in.work)), sum(in.work)
	for n, i := range byWork { // the larger sites absorb the rounding of the smaller ones
		others := int64(len(byWork) - n - 1)
		sizes[i] = min(max(1, int64(math.Round(float64(cores)*in.work[i]/work))), cores-others)
		cores, work = cores-sizes[i], work-in.work[i]
	}
	return sizes, nil
}

func sum[N ~int64 | float64](values []N) (total N) {
	for _, v := range values {
		total += v
	}
	return total
}
