package localnames

import (
	"context"
	"errors"
	"maps"
	"slices"
	"strings"

	"starling/accounting"
	"starling/accounting/ledger"
	"starling/api/ivoa"
	"starling/consensus/outbox"
	"starling/federation/identity"
	"starling/node/audit"
	"starling/node/data/blob"
	"starling/node/store"
)

// evidence is what the node knows of a name without prefix.
type evidence struct {
	name string
	// Who has used it: this node's key, anybody else, anybody else at this node.
	byOwnKey, byOthers, byOthersHere bool
	// jobs are those at this node. The value is the issuer of who accepted each, or "" if that isn't on record.
	jobs map[identity.UUID]string
	// unattributed says that it has files, or jobs without an issuer.
	unattributed bool
	limited      bool
}

// verdict says who owns the name, and whether its files and unattributed jobs go to the own key's user. Shared says
// that one of the node's issuers can give this name.
func (e *evidence) verdict(shared bool) (to store.Assignment, withFiles bool) {
	exclusive := !shared && !e.byOthersHere // nobody else can have stored files here
	switch {
	case !e.byOthers && (e.byOwnKey || exclusive):
		return store.ToOwnKey, true
	case exclusive && e.limited: // a limit is for all sites
		return store.Unassigned, true
	case exclusive:
		return store.ToOwnKey, true
	case e.byOthers && !e.byOwnKey, !e.unattributed && !e.limited:
		return store.ToIssuer, false
	}
	return store.Unassigned, false
}

// ownKeyUsers lists the names that the own key has vouched for, with or without the prefix. It reads the whole trail.
func (svc *Service) ownKeyUsers(ctx context.Context) ([]string, error) {
	names := map[string]bool{}
	filter := accounting.AuditFilter{Caller: accounting.Everyone(), Node: accounting.NodeName(svc.Name)}
	err := each(ctx, svc, ledger.AuditTrail, filter, func(r accounting.AuditEntry) {
		if r.Issuer == svc.OwnKey.Issuer && isUser(r) {
			names[strings.TrimPrefix(string(r.User), svc.prefix)] = true
		}
	})
	return slices.Sorted(maps.Keys(names)), err
}

// isUser excludes the node itself and executors, whose names have no prefix.
func isUser(r accounting.AuditEntry) bool {
	return r.Issuer != "" && !slices.Equal(r.Roles, []string{string(identity.RoleExecutor)})
}

func (svc *Service) examine(ctx context.Context, name string) (*evidence, error) {
	e := &evidence{name: name, jobs: map[identity.UUID]string{}, unattributed: svc.stores.HasHome(name)}
	if _, _, local := accounting.OwnerID(name).CutLocal(); local { // or a token for local:SITE:alice would take what alice has
		return &evidence{name: name, byOthers: true, byOthersHere: true}, nil
	}
	if err := errors.Join(svc.readTrail(ctx, e), svc.readJobs(ctx, e)); err != nil {
		return nil, err
	}
	if svc.UserFiles != nil {
		uploaded, err := svc.UserFiles.UsedBy(blob.Owner(name))
		if err != nil {
			return nil, err
		}
		e.unattributed = e.unattributed || uploaded > 0
	}
	return e, svc.Record.View(ctx, func(view accounting.View) error {
		limits, err := svc.billing.InheritedLimits(view, accounting.User(accounting.OwnerID(svc.prefix+name)))
		e.limited = len(limits) > 0
		return err
	})
}

func (svc *Service) readTrail(ctx context.Context, e *evidence) error {
	filter := accounting.AuditFilter{Caller: accounting.Everyone(), User: accounting.OwnerID(e.name)}
	return each(ctx, svc, ledger.AuditTrail, filter, func(r accounting.AuditEntry) {
		here := r.Node == accounting.NodeName(svc.Name)
		switch {
		case !isUser(r):
			return
		case here && r.Issuer == svc.OwnKey.Issuer:
			e.byOwnKey = true
		default:
			e.byOthers, e.byOthersHere = true, e.byOthersHere || here
		}
		accepted := r.Decision == accounting.Allowed && (r.Action == string(audit.ActionAccept) || r.Action == string(audit.ActionDirect))
		if id, err := identity.ParseUUID(strings.TrimPrefix(r.Object, "session:")); err == nil && accepted && here {
			e.jobs[id] = r.Issuer
		}
	})
}

// readJobs adds the jobs that only the history or the store has: audit records may have expired.
func (svc *Service) readJobs(ctx context.Context, e *evidence) error {
	add := func(id identity.UUID, accepted bool) {
		if e.jobs[id] == "" && id.Owner() == svc.Name.Tag() { // jobs of the own key don't move between sites
			e.jobs[id], e.unattributed = "", e.unattributed || accepted
		}
	}
	filter := accounting.HistoryFilter{Caller: accounting.Everyone(), User: accounting.OwnerID(e.name)}
	if err := each(ctx, svc, ledger.Histories, filter, func(h accounting.HistoryEntry) {
		if id, err := identity.ParseUUID(string(h.Session)); err == nil && h.Node == accounting.NodeName(svc.Name) {
			add(id, true)
		} else {
			e.byOthers = true
		}
	}); err != nil {
		return err
	}
	return svc.Store.View(func(disk *store.Tx) error {
		return disk.SessionsOf(e.name, identity.UUID{}, func(l store.Listed) (bool, error) {
			add(l.ID, l.Phase != ivoa.SessionOffered && l.Phase != ivoa.SessionRejected && l.Phase != ivoa.SessionExpired)
			return true, nil
		})
	})
}

// each visits the results of a query of the record, with this node's outbox on top.
func each[F, T any](ctx context.Context, svc *Service, query func(accounting.View, F, accounting.Cursor, int) ([]T, accounting.Cursor, error), filter F, visit func(T)) error {
	for cursor, more := accounting.Cursor(""), true; more; more = cursor != "" {
		var page []T
		if err := svc.Record.Overlaid(ctx, func(view accounting.View, _ outbox.Overlay) (err error) {
			page, cursor, err = query(view, filter, cursor, accounting.MaxLimit)
			return err
		}); err != nil {
			return err
		}
		for _, one := range page {
			visit(one)
		}
	}
	return nil
}
