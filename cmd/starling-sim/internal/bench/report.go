package bench

import (
	"fmt"
	"io"
	"slices"
	"text/tabwriter"
	"time"
)

// Report is what was measured.
type Report struct {
	Options
	Machine  string
	kinds    []string
	samples  [][]sample // by kind and program
	short    []shortRow
	retries  []retriesRow
	packages []requirementsRow
	moves    []timedMove
	distance []timedFar
	copies   []copies
	queue    *queueReport
	scale    []scaleRow
}

// Write writes the report as tables.
func (r Report) Write(out io.Writer) error {
	fmt.Fprintln(out, r.Machine)
	if len(r.kinds) > 0 {
		if err := r.writeRequests(out); err != nil {
			return err
		}
	}
	if len(r.short) > 0 {
		fmt.Fprintln(out)
		if err := writeShortJobs(out, r.short); err != nil {
			return err
		}
	}
	if len(r.retries) > 0 {
		fmt.Fprintln(out)
		if err := writeRetries(out, r.retries); err != nil {
			return err
		}
	}
	if len(r.packages) > 0 {
		fmt.Fprintln(out)
		if err := writeRequirements(out, r.packages); err != nil {
			return err
		}
	}
	if len(r.moves) > 0 {
		fmt.Fprintln(out)
		if err := writeMoves(out, r.moves); err != nil {
			return err
		}
	}
	if len(r.copies) > 0 {
		fmt.Fprintln(out)
		if err := writeCopies(out, r.copies); err != nil {
			return err
		}
	}
	if len(r.distance) > 0 {
		fmt.Fprintln(out)
		if err := writeDistance(out, r.distance); err != nil {
			return err
		}
	}
	if len(r.scale) > 0 {
		fmt.Fprintln(out)
		if err := writeScale(out, r.scale); err != nil {
			return err
		}
	}
	if r.queue == nil {
		return nil
	}
	fmt.Fprintln(out)
	return r.queue.write(out)
}

func (r Report) writeRequests(out io.Writer) error {
	others := ""
	if r.Executors > 0 {
		others = fmt.Sprintf(", with %d other executors", r.Executors)
	}
	fmt.Fprintf(out, "%d requests of each kind, by %d clients at a time%s\n\n", r.Times, r.Clients, others)
	table := tabwriter.NewWriter(out, 0, 0, 2, ' ', 0)
	fmt.Fprint(table, "\tPROGRAM\tA SECOND\tP50\tP99\tCORE")
	compared := slices.ContainsFunc(r.samples, func(samples []sample) bool { return len(samples) > 1 })
	if compared {
		fmt.Fprint(table, "\tRATIOS: A SECOND\tCORE")
	}
	fmt.Fprintln(table)
	for kind, samples := range r.samples {
		for _, s := range samples {
			slices.Sort(s.each)
			fmt.Fprintf(table, "%s\t%s\t%.0f\t%s\t%s\t%s", r.kinds[kind], s.name,
				s.rate(), millis(s.percentile(50)), millis(s.percentile(99)), millis(s.coreEach()))
			if last := samples[len(samples)-1]; len(samples) > 1 {
				fmt.Fprintf(table, "\t%.2f\t%.2f", s.rate()/last.rate(), s.core.Seconds()/last.core.Seconds())
			} else if compared {
				fmt.Fprint(table, "\t\t") // or else the columns end here
			}
			fmt.Fprintln(table)
		}
	}
	return table.Flush()
}

// percentile returns the time within which so many per cent of a sorted sample ended.
func (s sample) percentile(percent int) time.Duration { return s.each[(len(s.each)-1)*percent/100] }

func millis(d time.Duration) string { return fmt.Sprintf("%.2f ms", d.Seconds()*1000) }
