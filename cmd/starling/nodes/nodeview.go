package nodes

import (
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"starling/api/client"
	"starling/api/despatch"
	"starling/cmd/starling/internal/display"
	"starling/node/cluster"
	"starling/scheduling"
)

// A nodeView is a table of nodes: its columns, and what stands in them.
type nodeView struct {
	columns []display.Column
	cells   func(client.Node) []string
	passing []string // columns that change as time passes, or all the time
}

var availabilityView = nodeView{
	columns: []display.Column{
		{Name: "node", Flexible: true}, {Name: "state"},
		{Name: "cores", Right: true, Pipe: true}, {Name: "memory", Right: true, Pipe: true},
		{Name: "gpus", Right: true, Pipe: true, Optional: true},
		{Name: "cores used", Right: true, Terminal: true}, {Name: "GiB used", Right: true, Terminal: true},
		{Name: "gpus used", Right: true, Terminal: true, Optional: true},
		{Name: "queue", Right: true}, {Name: "run", Right: true},
		{Name: "role", Pipe: true}, {Name: "role", Terminal: true, Optional: true}, {Name: "heard", Right: true},
	},
	cells: func(n client.Node) []string {
		free, used, jobs := make([]string, 3), make([]string, 3), make([]string, 2)
		if n.Availability != nil {
			free, jobs = fractions(n.Free, n.Capacity), []string{strconv.Itoa(n.Queue), strconv.Itoa(n.Running)}
		}
		// A sick or drained site reports nothing as free, which is not its load.
		if n.Availability != nil && n.Alive && !n.Sick && !n.Closed {
			inUse := scheduling.Resources(n.Capacity).Sub(scheduling.Resources(n.Free))
			used = fractions(despatch.Capacity(inUse), n.Capacity)
		}
		return slices.Concat([]string{n.Name, stateText(n)}, free, used, jobs, []string{roleText(n), unusualRole(n), heardText(n)})
	},
	passing: []string{"heard"},
}

// fractions returns the cells for cores, memory and GPUs.
func fractions(part, total despatch.Capacity) []string {
	cells := []string{fmt.Sprint(part.Cores, "/", total.Cores), fmt.Sprint(part.Memory, "/", total.Memory), ""}
	if total.GPUs > 0 {
		cells[2] = fmt.Sprint(part.GPUs, "/", total.GPUs)
	}
	return cells
}

var logView = nodeView{
	columns: []display.Column{
		{Name: "node"}, {Name: "state"}, {Name: "role"}, {Name: "applied", Right: true}, {Name: "lag", Right: true},
		{Name: "outbox", Right: true}, {Name: "heard", Right: true}, {Name: "url", Flexible: true},
	},
	cells: func(n client.Node) []string {
		cells := []string{n.Name, stateText(n), roleText(n), "", "", "", heardText(n), n.URL}
		if m := n.Member; m != nil {
			cells[3], cells[4], cells[5] = strconv.FormatUint(m.Applied, 10), strconv.FormatUint(m.Lag, 10), strconv.Itoa(m.Outbox.Depth)
		}
		return cells
	},
	passing: []string{"heard", "applied", "lag"},
}

// table sets nodes in this view's columns.
func (v nodeView) table(nodes []client.Node, now time.Time) *display.Table {
	t := display.NewTable(v.columns...)
	for _, n := range nodes {
		t.Add(v.cells(n)...)
		if n.Member != nil && n.Member.Trouble != "" {
			t.Below(n.Member.Trouble)
		}
		if n.Broker != nil && n.Broker.Trouble != "" {
			t.Below(n.Broker.Trouble)
		}
		if n.Member != nil && n.Member.ClockSkewSeconds != 0 {
			t.Below(fmt.Sprintf("its clock is %s", skewText(n.Member.ClockSkewSeconds)))
		}
		if n.Availability != nil && n.Availability.Trouble != "" {
			t.Below(display.Clean(n.Availability.Trouble))
		}
		if n.Availability != nil && n.Maintenance != "" {
			t.Below(display.Local(n.Maintenance, now))
		}
	}
	return t
}

// changes says what of a row is another than before: "state dead, cores 4/8".
func (v nodeView) changes(before, now client.Node) string {
	var list []string
	were := v.cells(before)
	for i, cell := range v.cells(now) {
		column := v.columns[i]
		if cell == were[i] || column.Terminal || slices.Contains(v.passing, column.Name) {
			continue
		}
		if cell == "" {
			cell = "unknown"
		}
		list = append(list, column.Name+" "+cell)
	}
	return strings.Join(list, ", ")
}

func stateText(n client.Node) string {
	state := "alive"
	if n.Member != nil {
		state = n.Member.State
	}
	if n.Broker != nil && !n.Alive {
		return "down"
	}
	if state == cluster.Alive && n.Availability != nil && n.Closed {
		return "closed"
	}
	if state == cluster.Alive && n.Availability != nil && n.Sick {
		return "sick"
	}
	return state
}

func roleText(n client.Node) string {
	if n.Broker != nil {
		return "broker"
	}
	if n.Member == nil {
		return "alone"
	}
	return n.Member.Role
}

// unusualRole is empty for an ordinary member, whose part in the log means nothing for users' jobs.
func unusualRole(n client.Node) string {
	role := roleText(n)
	if slices.Contains([]string{"leader", "voter", "replica", "alone"}, role) {
		return ""
	}
	return role
}

// heardText says how long ago the node said what stands in its row.
func heardText(n client.Node) string {
	switch {
	case n.Broker != nil && !n.Broker.Heard:
		return "never"
	case n.Broker != nil:
	case n.Member == nil:
		return "now"
	case n.Member.State == cluster.Unknown:
		return "never"
	}
	if age := seconds(n.AgeSeconds); age >= time.Second {
		return display.Duration(age.Round(time.Second)) + " ago"
	}
	return "now"
}

func skewText(skew float64) string {
	if skew < 0 {
		return display.Duration(seconds(-skew)) + " behind this node's"
	}
	return display.Duration(seconds(skew)) + " ahead of this node's"
}

func seconds(s float64) time.Duration { return time.Duration(s * float64(time.Second)) }
