package localnames

import (
	"context"
	"maps"
	"regexp"
	"slices"
	"strings"
	"time"

	"starling/accounting"
	"starling/accounting/ledger"
	"starling/api/wire"
	"starling/federation/identity"
	"starling/node/audit"
	"starling/node/data/blob"
	"starling/node/engine"
	"starling/node/store"
)

// move gives the own key's user her jobs and their uploads; withFiles, also all that is unattributed.
func (svc *Service) move(ctx context.Context, e *evidence, to store.Assignment, withFiles bool, commands ...accounting.Command) (result wire.AssignedName, err error) {
	hers := map[identity.UUID]bool{}
	for id, issuer := range e.jobs {
		if issuer == svc.OwnKey.Issuer || issuer == "" && withFiles {
			hers[id] = true
		}
	}
	user := svc.prefix + e.name
	if err := svc.moveUploads(e.name, hers, withFiles); err != nil {
		return result, err
	}
	if result.Owner = e.name; withFiles {
		result.Owner = user
		if result.Left, err = svc.stores.MoveHome(e.name, user); err != nil {
			return result, err
		}
	}
	if err := svc.moveJobs(ctx, e.name, hers); err != nil {
		return result, err
	}
	if len(hers) > 0 || withFiles && e.unattributed {
		svc.Log.Info("a user of auth.ownKey is renamed", "from", e.name, "to", user, "jobs", len(hers), "files", withFiles)
	}
	if result.Left != "" {
		svc.Log.Warn("two homes of a user had the same paths; the older files are in a directory of her home", "user", user, "directory", result.Left)
	}
	if to == store.Unassigned {
		svc.warn(svc.warning(e.name))
	}
	return result, svc.update(ctx, func(n *store.LocalNames) { n.Users[e.name] = to }, commands...)
}

// moveUploads leaves each of two namesakes the uploads that her jobs name, whoever gets the rest.
func (svc *Service) moveUploads(name string, hers map[identity.UUID]bool, rest bool) error {
	if svc.UserFiles == nil {
		return nil
	}
	herFiles, otherFiles := map[string]bool{}, map[string]bool{}
	checksum := regexp.MustCompile(`[0-9a-f]{64}`)
	if err := svc.Store.View(func(disk *store.Tx) error {
		return disk.SessionsOf(name, identity.UUID{}, func(l store.Listed) (bool, error) {
			files := otherFiles
			if hers[l.ID] {
				files = herFiles
			}
			for _, sum := range checksum.FindAllString(inputsOf(disk, l.ID), -1) {
				files[sum] = true
			}
			return true, nil
		})
	}); err != nil {
		return err
	}
	moves := func(sum string) bool { return herFiles[sum] || rest && !otherFiles[sum] }
	began := time.Now() // files bear the system's time
	if err := svc.UserFiles.Link(blob.Owner(name), blob.Owner(svc.prefix+name), moves); err != nil || !rest {
		return err
	}
	_, err := svc.UserFiles.Clear(blob.Owner(name), began, func(sum string) bool { return otherFiles[sum] })
	return err
}

// inputsOf returns all text in which a session can name an upload. A damaged row names none.
func inputsOf(disk *store.Tx, id identity.UUID) string {
	s, _ := disk.Session(id)
	if s == nil {
		return ""
	}
	texts := []string{s.Checkpoint.Unredacted()}
	for _, st := range s.Staging {
		texts = append(texts, st.Location.Unredacted())
	}
	if set, _ := disk.OfferSet(s.OfferSet); set != nil {
		texts = append(texts, string(set.Request))
	}
	return strings.Join(texts, " ")
}

func (svc *Service) moveJobs(ctx context.Context, name string, jobs map[identity.UUID]bool) error {
	if len(jobs) == 0 {
		return nil
	}
	user := svc.prefix + name
	rename := func(s *store.Session) {
		if string(s.Owners.User.ID) == name { // as an operator, she may have accepted somebody else's offer
			svc.addPrefix(s)
		}
	}
	if err := svc.Engine.Do(ctx, func(tx *engine.Tx) error {
		svc.booking.RenameKept(tx, name, user, jobs)
		tx.Store(func(disk *store.Tx) error { return disk.RenameKeys(name, user, jobs) })
		return nil
	}); err != nil {
		return err
	}
	for ids := range slices.Chunk(slices.Collect(maps.Keys(jobs)), accounting.MaxAuditRecords) {
		if err := svc.Engine.Do(ctx, func(tx *engine.Tx) error {
			var renamed accounting.RecordAudit
			for _, id := range ids {
				if s := tx.Session(id); s != nil {
					tx.Change(s, rename)
				}
				tx.Store(func(disk *store.Tx) error { return disk.RenameOwner(id, name, rename) })
				renamed.Records = append(renamed.Records,
					ledger.RenameRecord(accounting.NodeName(svc.Name), accounting.SessionID(id.String()), accounting.OwnerID(user), audit.RuleNode))
			}
			tx.Record(renamed)
			return nil
		}); err != nil {
			return err
		}
	}
	return nil
}

// addPrefix gives a session the names that it would get today.
func (svc *Service) addPrefix(s *store.Session) {
	s.Owners.User.ID = accounting.OwnerID(svc.prefix) + s.Owners.User.ID
	if s.Owners.Proposal.ID != "" {
		s.Owners.Proposal.ID = accounting.OwnerID(svc.prefix) + s.Owners.Proposal.ID
		s.Owners.Programme, s.Owners.TAG = accounting.Party{}, accounting.Party{}
	}
	renamed := func(subject *store.Subject) *store.Subject {
		if subject == nil {
			return nil
		}
		next := *subject
		next.User, next.Proposal = string(s.Owners.User.ID), string(s.Owners.Proposal.ID)
		return &next
	}
	s.For, s.OpenEnd, s.RetryFor = renamed(s.For), renamed(s.OpenEnd), renamed(s.RetryFor)
	if s.Admission != nil {
		s.Admission = new(*s.Admission)
		s.Admission.Subject = *renamed(&s.Admission.Subject)
	}
	if store.DeferredOf(s) != nil {
		d := store.EditDeferred(s)
		d.For = *renamed(&d.For)
	}
}
