package daemon

import (
	"cmp"

	"starling/api/despatch"
	"starling/api/ivoa"
	"starling/node/config"
	"starling/node/credentials"
	"starling/node/executor/process"
	"starling/node/notebook"
)

// openNotebooks says how notebooks are started.
func openNotebooks(c config.Config) (notebook.Site, error) {
	key, err := credentials.Derive(c.Data, "notebooks")
	return notebook.Site{Key: key, Path: c.Notebooks.Path, Idle: c.Notebooks.Idle}, err
}

// portsHost is the address at which the node reaches the ports of this machine's programs; "": it doesn't.
func portsHost(c config.Config) string {
	switch p := c.Executor.Process; {
	case !p.Network:
		return ""
	case c.Shared.Separate():
		return p.Address
	default:
		return cmp.Or(p.Address, process.Host)
	}
}

// registerPorts adds that users reach the ports of processes at these origins, and so the machines' Jupyter.
func registerPorts(r *despatch.Registration, origins []string, hasJupyter bool, c config.Config) {
	r.Kinds, r.Origins = append(r.Kinds, despatch.KindPorts), origins
	if hasJupyter {
		r.Kinds, r.Jupyter = append(r.Kinds, ivoa.KindJupyterNotebook), &despatch.Jupyter{Path: c.Notebooks.Path}
	}
}
