package nodes

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"starling/api/despatch"
	"starling/api/ivoa"
	"starling/api/wire"
	"starling/cmd/starling/internal/cli"
	"starling/cmd/starling/internal/display"
	"starling/federation/identity"
)

func NewExecutors(a *cli.App) *cobra.Command {
	return &cobra.Command{
		Use:   "executors",
		Short: "List the executors of a node",
		Args:  cobra.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			c, err := a.Connect()
			if err != nil {
				return err
			}
			list, err := c.Executors(cmd.Context())
			if err != nil {
				return err
			}
			if a.ForPrograms() {
				return a.WriteDocument(list)
			}
			nothing := ""
			if len(list.Executors) == 0 {
				who, err := c.OwnNode().Whoami(cmd.Context())
				if err != nil {
					return err
				}
				nothing = noExecutors(who.Roles)
			}
			return a.WriteTable(executorTable(list.Executors, a.Now(), a.OutWidth > 0), nothing)
		},
	}
}

// noExecutors says what an empty list means to somebody with these roles.
func noExecutors(roles []string) string {
	var caller identity.Caller
	for _, role := range roles {
		caller.Roles = append(caller.Roles, identity.Role(role))
	}
	if caller.SeesAll() {
		return "there are no executors"
	}
	return "no executors that you may see: only operators see all"
}

func executorTable(executors []wire.Executor, now time.Time, atTerminal bool) *display.Table {
	t := display.NewTable(
		display.Column{Name: "name", Flexible: true},
		display.Column{Name: "capacity"},
		display.Column{Name: "running", Right: true},
		display.Column{Name: "seen", Right: true},
		display.Column{Name: "works"},
	)
	for _, e := range executors {
		t.Add(e.Name, capacityText(e.Capacity), fmt.Sprint(e.Running), seenText(e, now), worksText(e, now))
		if e.Sick != "" {
			t.Below("sick, gets only trial jobs: " + display.Clean(e.Sick))
		}
		if atTerminal {
			t.Below(kindsInWords(e))
		} else {
			t.Below(kindsText(e.Kinds, e.Simulated))
		}
		if len(e.Machines) > 0 {
			t.Below("a job gets at most " + machinesText(e.Machines))
		}
		for _, name := range slices.Sorted(maps.Keys(e.Attributes)) {
			t.Below(name + ": " + display.Clean(strings.Join(e.Attributes[name], ", ")))
		}
		if e.Shared {
			t.Below("others use its machines too: starts are expected, not promised")
		}
		for _, c := range e.Closures {
			text := whoDrains(c.Executor) + " " + closedText(c, now)
			if c.Reason != "" {
				text += ": " + c.Reason
			}
			t.Below(text)
		}
	}
	return t
}

// kindsInWords leaves out the kinds that are features of the protocol. A pipe and -o json have them.
func kindsInWords(e wire.Executor) string {
	runs := runnableInWords(&wire.Availability{Kinds: e.Kinds})
	if runs == "" { // an executor of another make may have only kinds of its own
		return kindsText(e.Kinds, e.Simulated)
	}
	text := "runs " + runs
	if e.Simulated {
		text = "simulates " + runs
	}
	if slices.Contains(e.Kinds, despatch.KindKeptStorage) {
		text += "; keeps storage"
	}
	if slices.Contains(e.Kinds, despatch.KindGangProcess) || slices.Contains(e.Kinds, despatch.KindGangContainer) {
		text += "; takes jobs on several machines"
	}
	return text
}

// kindsText says what is run or simulated by whoever takes these kinds, what data it
// stages, and whether it keeps storage.
func kindsText(kinds []string, simulated bool) string {
	var runs, stages []string
	var keeps string
	for _, kind := range kinds {
		switch {
		case strings.HasPrefix(kind, ivoa.Schema+"/data/"):
			stages = append(stages, ivoa.ShortKind(kind))
		case kind == despatch.KindDataToken:
			stages = append(stages, "with tokens")
		case kind == despatch.KindChecksums: // which is no news to people
		case kind == despatch.KindKeptStorage:
			keeps += "; keeps storage"
		case kind == despatch.KindGangProcess, kind == despatch.KindGangContainer:
			if !strings.Contains(keeps, "machines") {
				keeps += "; takes jobs on several machines"
			}
		default:
			runs = append(runs, ivoa.ShortKind(kind))
		}
	}
	text := "runs "
	if simulated {
		text = "simulates "
	}
	text += strings.Join(runs, ", ")
	if len(stages) > 0 {
		text += "; stages " + strings.Join(stages, ", ")
	}
	return text + keeps
}

// machinesText says of which sizes sessions can be.
func machinesText(machines []despatch.Capacity) string {
	texts := make([]string, len(machines))
	for i, m := range machines {
		texts[i] = capacityText(m)
	}
	return strings.Join(texts, ", or ")
}

func capacityText(c despatch.Capacity) string {
	text := fmt.Sprintf("%dc %dG %dG", c.Cores, c.Memory, c.Storage)
	if c.GPUs > 0 {
		text += fmt.Sprintf(" %dgpu", c.GPUs)
	}
	return text
}

func seenText(e wire.Executor, now time.Time) string {
	text := display.In(e.LastSeen, now)
	if e.SignedOff {
		return text + ", signed off"
	}
	if !e.Alive {
		return text + ", lost"
	}
	return text
}

// worksText says when an executor works: always, or in the window of now or the
// next, and until it is drained.
func worksText(e wire.Executor, now time.Time) string {
	var drained time.Time // next
	for _, c := range e.Closures {
		if !c.From.After(now) {
			return "drained"
		}
		if drained.IsZero() || c.From.Before(drained) {
			drained = c.From
		}
	}
	for _, w := range e.Windows {
		switch {
		case !w.End.After(now):
			continue
		case w.Start.After(now):
			return "from " + display.Instant(w.Start, now)
		case !drained.IsZero() && drained.Before(w.End):
			return "until " + display.Instant(drained, now)
		}
		return "until " + display.Instant(w.End, now)
	}
	switch {
	case len(e.Windows) > 0:
		return "no more"
	case !drained.IsZero():
		return "until " + display.Instant(drained, now)
	}
	return "always"
}
