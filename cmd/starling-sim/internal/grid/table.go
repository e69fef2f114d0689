package grid

import (
	"fmt"
	"io"
	"strconv"
	"text/tabwriter"
)

// label names a replay's strategy and the age of its digests.
func (r Result) label() string {
	name := map[Strategy]string{
		Alone: "every site alone", Random: "random site", Offers: "Starling without moves", Moves: "Starling", Central: "central queue",
	}[r.Strategy]
	switch {
	case r.Refresh == 0:
		return name
	case int(r.Refresh)%60 == 0:
		return fmt.Sprintf("%s, gossip %g min", name, r.Refresh/60)
	}
	return fmt.Sprintf("%s, gossip %g s", name, r.Refresh)
}

// byLoad splits the results into those of each load.
func (r Report) byLoad() (groups [][]Result) {
	for i, result := range r.Results {
		if i == 0 || result.Cores != r.Results[i-1].Cores {
			groups = append(groups, nil)
		}
		groups[len(groups)-1] = append(groups[len(groups)-1], result)
	}
	return groups
}

// WriteTable writes the report for people.
func (r Report) WriteTable(out io.Writer) error {
	w := tabwriter.NewWriter(out, 0, 0, 2, ' ', 0)
	fmt.Fprintf(w, "%d jobs of %d users at %d sites, in %.1f days\n", r.Jobs, r.Users, r.Sites, r.Days)
	for _, group := range r.byLoad() {
		fmt.Fprintf(w, "\nLOAD %.2f, %d CORES\tMEAN WAIT\tP95 WAIT\tSLOWDOWN\tUTILISATION\tMOVES\n", group[0].Load, group[0].Cores)
		for _, x := range group {
			moves := "-"
			if x.Strategy == Moves {
				moves = strconv.Itoa(x.Moves)
			}
			fmt.Fprintf(w, "%s\t%7.0f s\t%6.0f s\t%8.2f\t%9.1f %%\t%s\n", x.label(), x.MeanWait, x.P95Wait, x.Slowdown, 100*x.Utilisation, moves)
		}
	}
	return w.Flush()
}
