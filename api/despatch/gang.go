package despatch

// The kinds that an executor registers, together with a Fabric, to get sessions on several machines.
const (
	KindGangProcess   = "urn:starling:gang:process-1.0"
	KindGangContainer = "urn:starling:gang:container-1.0"
)

// Fabric says how an executor's machines reach others. It has either Machines, or Network and Address.
type Fabric struct {
	// Machines are those of a batch system. Its executor gets one despatch for all machines of a session.
	Machines []MachineGroup `json:"machines,omitempty"`
	// Network is the same text for executors that can share a session. Each gets a despatch for one machine.
	Network string `json:"network,omitempty"`
	// Address is the IP address at which they reach this one.
	Address string `json:"address,omitempty"`
}

// MachineGroup is a number of equal machines.
type MachineGroup struct {
	Size  Capacity `json:"size"`
	Count int      `json:"count"`
}

// Gang describes the machines of a session that has several. Each has Despatch.Resources.
type Gang struct {
	Machines int `json:"machines"`
	// Launcher is one of ivoa.Launchers; "": the command runs once on each machine.
	Launcher string `json:"launcher,omitempty"`
	// Ranks is the number of MPI ranks or Dask workers on each machine; 0: the launcher's default.
	Ranks int `json:"ranks,omitzero"`

	// The following are absent for a batch system.

	// Rank is this machine's number. Machine 0 reports the logs, results and usage of all.
	Rank int `json:"rank,omitzero"`
	// Hosts are the addresses of the machines, by rank.
	Hosts []string `json:"hosts,omitempty"`
	// Key is a secret that only the machines of this attempt have.
	Key Token `json:"key,omitzero"`
}

// StopMachineFailed is the reason of a Stop when another machine of the session has failed or ended.
const StopMachineFailed = "MACHINE"

// Machines is how many machines the session has.
func (d *Despatch) Machines() int {
	if d.Gang == nil {
		return 1
	}
	return d.Gang.Machines
}

// IsMember reports whether the despatch is for a machine other than the first. Its files stay off the node.
func (d *Despatch) IsMember() bool { return d.Gang != nil && d.Gang.Rank > 0 }

// Total is what the session has booked on all its machines together.
func (d *Despatch) Total() Capacity {
	r, n := d.Resources, int64(d.Machines())
	return Capacity{Cores: r.Cores * n, Memory: r.Memory * n, Storage: r.Storage * n, GPUs: r.GPUs * n}
}

// CodeLost is the code of a Failure whose work has vanished: its machine or its executor died.
const CodeLost = 605
