package request

import (
	"slices"

	"starling/api/despatch"
	"starling/api/ivoa"
	"starling/node/notebook"
)

// notebook reads a notebook. One with an image is a container for executors. The site's own
// Jupyter is a process for those that lead to its port, or a service of theirs; others get the notebook as it stands, if
// it has nothing but what the standard says.
func (j *judge) notebook(n *ivoa.JupyterNotebook) {
	if n.Location != "" {
		j.wrong(atExecutable+"/location", notebook.CheckLocation(n.Location))
	}
	j.strings(atExecutable, nil, n.Environment)
	if n.Idle != "" {
		idle, err := ivoa.ParseDuration(n.Idle)
		if err == nil && idle < 0 {
			err = ivoa.ErrNegative
		}
		j.wrong(atExecutable+"/idle", err)
	}
	if n.Image != nil {
		if len(n.Image.Locations) == 0 {
			j.need(atExecutable+"/image/locations", "")
		}
		j.image(atExecutable+"/image", n.Image)
		j.Kind = ivoa.KindDockerContainer
		j.DataKinds = AddOnce(j.DataKinds, ivoa.KindDockerContainer)
		return
	}
	switch {
	case n.Idle != "" || len(n.Environment) > 0:
		j.DataKinds = AddOnce(j.DataKinds, despatch.KindPorts)
	case n.Location == "": // either will do
		j.DataKinds = AddOnce(j.DataKinds, despatch.KindPorts+LocatedAt+despatch.KindNotebook)
	}
}

// CompleteNotebook gives a notebook its secrets, and a volume for what its user makes, where the request has none.
func CompleteNotebook(sequence []despatch.Action, secrets map[string]despatch.Token) {
	for _, action := range sequence {
		run := action.Run
		if run == nil {
			continue
		}
		run.Secrets = secrets
		if !slices.ContainsFunc(run.Volumes, func(v despatch.Volume) bool { return v.Path == notebook.Directory }) {
			run.Volumes = append(run.Volumes, despatch.Volume{Path: notebook.Directory, Mode: despatch.ReadWrite})
		}
	}
}
