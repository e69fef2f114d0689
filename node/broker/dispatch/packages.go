package dispatch

import (
	"crypto/sha256"
	"fmt"
	"slices"
	"strings"

	"starling/api/despatch"
	"starling/api/ivoa"
	"starling/federation/text"
	"starling/node/engine"
	"starling/node/store"
	"starling/scheduling"
)

const maxPackageMessage = 500

// notePackages turns what an executor says of a job's packages into a message of the job.
func (svc *Service) notePackages(tx *engine.Tx, s *store.Session, u despatch.Update, now scheduling.Instant) {
	said := text.Line(u.Message, maxPackageMessage)
	m := ivoa.NewMessage(now.Time(), ivoa.LevelInfo, ivoa.MessagePackages, "{note}", "note", said, "state", text.Line(u.Packages, maxName))
	switch u.Packages {
	case despatch.PackagesInstalling:
		m.Kind = ivoa.MessageInstalling
		svc.tellArrayOfInstallation(tx, s, now)
	case despatch.PackagesWarning:
		m = ivoa.NewMessage(now.Time(), ivoa.LevelWarn, store.MessageAttempt, "{warning}", "warning", said)
	}
	endInstallation(s)
	s.Messages = store.AppendMessage(s.Messages, m)
	store.Note(s, store.Step{At: now, Message: m.Text})
}

// tellArrayOfInstallation is for those who follow the array, and not its run.
func (svc *Service) tellArrayOfInstallation(tx *engine.Tx, run *store.Session, now scheduling.Instant) {
	if array := tx.Session(run.Part.Of); store.IsPartOf(run, array) && array.Array != nil && !store.Terminal(array.Phase) {
		tx.Change(array, func(array *store.Session) {
			store.Retell(array, now, ivoa.LevelInfo, "{site} installs the packages, or checks them, before the runs start there", "site", string(svc.Name))
		})
	}
}

// endInstallation takes back that packages are being installed.
func endInstallation(s *store.Session) {
	if slices.ContainsFunc(s.Messages, ivoa.Message.IsInstalling) {
		s.Messages = slices.DeleteFunc(slices.Clone(s.Messages), ivoa.Message.IsInstalling)
	}
}

// notePackageSet lets clients see whether the runs of an array had the same packages.
func notePackageSet(s *store.Session, p despatch.Provenance, now scheduling.Instant) {
	if len(p.Packages) == 0 || s.Part.Name == "" {
		return
	}
	sum := sha256.Sum256([]byte(strings.Join(p.Installed(), "\n")))
	s.Messages = store.RestateMessage(s.Messages, ivoa.NewMessage(now.Time(), ivoa.LevelInfo, ivoa.MessagePackages,
		"its set of packages has the checksum {checksum}", "checksum", fmt.Sprintf("%x", sum[:6])))
}
