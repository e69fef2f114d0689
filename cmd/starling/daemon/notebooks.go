package daemon

import (
	"starling/node/config"
	"starling/node/credentials"
	"starling/node/notebook"
)

// openNotebooks says how notebooks are started.
func openNotebooks(c config.Config) (notebook.Site, error) {
	key, err := credentials.Derive(c.Data, "notebooks")
	return notebook.Site{Key: key, Path: c.Notebooks.Path, Idle: c.Notebooks.Idle}, err
}
