package request

import (
	"slices"
	"strconv"
	"strings"

	"starling/api/despatch"
	"starling/api/ivoa"
	"starling/scheduling"
)

// Bounds of a session on several machines.
const (
	MaxMachines = 1024
	maxRanks    = 4096 // on each machine
)

// machines reads how many machines are wanted, and turns the demand of one into that of all. It comes last, since it
// refuses what can't be combined with them.
func (r *reader) machines() {
	c, is := r.Request.Compute.(*ivoa.SimpleComputeResource)
	if !is {
		return
	}
	if c.Kind != ivoa.KindMachinesCompute {
		if c.Machines != 0 || c.Launcher != "" || c.Ranks != 0 {
			r.object(ivoa.MessageInvalidValue, "{path}: machines, launcher and ranks need the kind {kind}, so that older sites refuse the request instead of ignoring them",
				"path", "/compute/kind", "kind", ivoa.KindMachinesCompute)
		}
		return
	}
	r.launcher(c)
	r.gangProgram()
	if c.Machines < 1 || c.Machines > MaxMachines {
		r.object(ivoa.MessageInvalidValue, "{path} is {value}: it must be from 1 to {limit}",
			"path", "/compute/machines", "value", strconv.Itoa(int(c.Machines)), "limit", strconv.Itoa(MaxMachines))
		return
	}
	if r.Demand.Min.Storage > MaxAmount { // which has its objection
		return
	}
	r.Demand.Machines = int(c.Machines)
	r.Demand.Min = r.Demand.Min.Times(r.Demand.Machines)
	r.Demand.Max = r.Demand.Min
	r.Room.Unasked, r.Room.Inputs = r.Room.Unasked*int64(c.Machines), r.Room.Inputs*int64(c.Machines)
}

func (r *reader) launcher(c *ivoa.SimpleComputeResource) {
	switch {
	case c.Launcher != "" && !slices.Contains(ivoa.Launchers(), c.Launcher):
		r.object(ivoa.MessageInvalidValue, "{path} is {value}: it must be one of {known}, or absent",
			"path", "/compute/launcher", "value", strconv.Quote(ivoa.Clip(c.Launcher)), "known", strings.Join(ivoa.Launchers(), ", "))
	case c.Ranks != 0 && c.Launcher == "":
		r.object(ivoa.MessageInvalidValue, "{path} needs a launcher: without one, the command runs once on each machine", "path", "/compute/ranks")
	case c.Ranks < 0 || c.Ranks > maxRanks:
		r.object(ivoa.MessageInvalidValue, "{path} is {value}: it must be from 1 to {limit}",
			"path", "/compute/ranks", "value", strconv.Itoa(int(c.Ranks)), "limit", strconv.Itoa(maxRanks))
	}
}

// gangProgram notes what an executor needs to run the program on several machines.
func (r *reader) gangProgram() {
	refuse := func(what string) {
		r.object(ivoa.MessageNotSupported, "a job on several machines can't {what}", "what", what)
	}
	var network *ivoa.DockerNetwork
	switch e := r.Request.Executable.(type) {
	case nil:
	case *ivoa.Process:
		network, r.DataKinds = e.Network, AddOnce(r.DataKinds, despatch.KindGangProcess)
		if e.Installs() {
			refuse("have requirements: use an image, or an environment in a directory at the site")
		}
	case *ivoa.DockerContainer:
		network, r.DataKinds = e.Network, AddOnce(r.DataKinds, despatch.KindGangContainer)
		if e.Entrypoint == "" && len(e.Command) == 0 {
			refuse("run the default command of an image: name the command")
		}
	default:
		refuse("be a " + ivoa.ShortKind(r.Kind) + ": ask for a process or a container")
	}
	if network != nil && len(network.Ports) > 0 {
		refuse("have ports that users connect to")
	}
	if r.Times.Kind != "" {
		refuse("have a timing, since its start isn't reserved: ask for a start interval instead")
	}
	if slices.ContainsFunc(r.Storages, func(w wanted) bool { return w.Kept || w.Existing != nil }) {
		refuse("have storage that outlives a job: send its results to a store")
	}
}

// PerMachine is the demand of one of the session's machines.
func (q *Parsed) PerMachine() scheduling.Demand {
	d := q.Demand
	d.Min, d.Max, d.Machines = d.Min.Per(d.Machines), d.Max.Per(d.Machines), 0
	return d
}

// IsGangKind reports whether a need is that of several machines.
func IsGangKind(need string) bool {
	return need == despatch.KindGangProcess || need == despatch.KindGangContainer
}

// GangOf describes the machines of a request to an executor; nil if it asks for one in the ordinary way.
func GangOf(asked *ivoa.ExecutionRequest) *despatch.Gang {
	c, is := asked.Compute.(*ivoa.SimpleComputeResource)
	if !is || c.Kind != ivoa.KindMachinesCompute {
		return nil
	}
	return &despatch.Gang{Machines: int(c.Machines), Launcher: c.Launcher, Ranks: int(c.Ranks)}
}
