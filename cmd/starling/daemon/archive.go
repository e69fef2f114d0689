package daemon

import (
	"path/filepath"

	"starling/federation/certificate"
	"starling/node/config"
	"starling/node/site"
)

// archiveDir has the archives of closed periods, in the data directory.
const archiveDir = "archive"

func archiveOf(c config.Config, data string, shared *record) site.Archive {
	a := site.Archive{
		Dir: filepath.Join(data, archiveDir), Retention: c.Retention,
		Keys: certificate.Files{CA: c.Federation.CA, Certificate: c.Federation.Certificate, Key: c.Federation.Key},
	}
	if c.Federation.Alone() {
		a.Outbox = shared.outbox
	}
	return a
}
