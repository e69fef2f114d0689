package config

import "starling/federation/outbound"

// Machines is how the executors process and slurm run sessions on several machines.
type Machines struct {
	// The networks in which machines reach each other, on TCP ports 20000 to 31999. Executors
	// with the same list can share a session. Default: none, and such sessions get no offer.
	Networks []string `key:"networks" example:"[10.20.0.0/16]"`
	// Whether each session gets an encrypted network of its own, which needs /dev/net/tun.
	// Without, programs use the machines' network, InfiniBand included, where other users'
	// programs can connect to the ports of MPI.
	Private bool `key:"private"`
}

func (k checker) machines(c *Config) {
	m, p := c.Executor.Machines, c.Executor.Process
	if _, i, err := outbound.ParseRanges(m.Networks); err != nil {
		k.want(false, "executor.machines.networks", "entry %d, %s", i+1, err)
	}
	k.want(len(m.Networks) == 0 || p.Bubblewrap != "never", "executor.machines.networks", "needs the sandbox, and executor.process.bubblewrap is never")
	k.want(m.Private || p.Network, "executor.machines.private", "must be true while executor.process.network is false")
}
