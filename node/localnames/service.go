// Package localnames gives the users of a node's own key what they had before their names got the prefix local:SITE:.
//
// Until then a name could stand for a user of that key and for a user of an issuer. The audit trail says who submitted
// each job. It says nothing of homes, uploads and limits, so an operator assigns those of a name that both have used.
package localnames

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"starling/accounting"
	"starling/api/wire"
	"starling/federation/identity"
	"starling/node/audit"
	"starling/node/billing"
	"starling/node/broker/booking"
	"starling/node/engine"
	"starling/node/filestore"
	"starling/node/problem"
	"starling/node/site"
	"starling/node/store"
)

// catchUpTimeout bounds the wait for the newest audit records. The other nodes may be restarting too.
const catchUpTimeout = 3 * time.Second

// Service migrates each name once. Every step can be repeated, and the name's assignment is stored last.
type Service struct {
	*site.Node
	audit   *audit.Service
	billing *billing.Service
	booking *booking.Service
	stores  *filestore.Service
	prefix  string
	claims  site.Claims
}

// New returns a service that does nothing until Start.
func New(node *site.Node, trail *audit.Service, bills *billing.Service, bookings *booking.Service, stores *filestore.Service) *Service {
	return &Service{Node: node, audit: trail, billing: bills, booking: bookings, stores: stores, prefix: accounting.LocalPrefix(accounting.NodeName(node.Name))}
}

func (svc *Service) lock() (unlock func()) { return svc.claims.Claim("", "migration") }

// Start migrates the names that the audit trail knows as the own key's. Fresh says that the store was never used.
func (svc *Service) Start(ctx context.Context, fresh bool) error {
	if err := svc.Store.View(func(disk *store.Tx) error {
		names, err := disk.LocalNames()
		svc.LocalNames.Store(names)
		return err
	}); err != nil || !svc.OwnKey.Prefixed {
		return err
	}
	if fresh && svc.LocalNames.Load() == nil {
		return svc.update(ctx, func(n *store.LocalNames) { n.Scanned = true })
	}
	for _, warning := range svc.Warnings() {
		svc.warn(warning)
	}
	return svc.scan(ctx, svc.OwnKey)
}

func (svc *Service) scan(ctx context.Context, key site.OwnKey) error {
	switch names := svc.LocalNames.Load(); {
	case names == nil:
		if err := svc.update(ctx, func(n *store.LocalNames) { n.Since = svc.Now() }); err != nil {
			return err
		}
	case names.Scanned:
		return nil
	}
	bounded, cancel := context.WithTimeout(ctx, catchUpTimeout)
	defer cancel()
	_ = svc.Strong(bounded) // without a majority, this node's copy and its outbox have all that it decided
	users, err := svc.ownKeyUsers(ctx)
	if err != nil {
		return err
	}
	for _, name := range users {
		if err := svc.migrateOnce(ctx, name, key); err != nil {
			return err
		}
	}
	return svc.update(ctx, func(n *store.LocalNames) { n.Scanned = true })
}

// Meet runs before a request is served, with the own key as it is configured now. If a reload has brought the prefix, it
// does the work of Start. It also migrates a caller's name at her first request, since the audit trail doesn't know a user
// who has only stored files. An error means that the request could reach a namesake's files.
func (svc *Service) Meet(ctx context.Context, caller identity.Caller, key site.OwnKey) error {
	name, names, isLocal := caller.Subject.Name, svc.LocalNames.Load(), caller.Namespace != ""
	scanned := names != nil && names.Scanned
	if !key.Prefixed || scanned && (!isLocal || names.Since == 0 || names.Users[name] != "") {
		return nil
	}
	defer svc.lock()()
	ctx = context.WithoutCancel(ctx)
	err := svc.scan(ctx, key)
	if err == nil && isLocal {
		err = svc.migrateOnce(ctx, name, key)
	}
	if err == nil {
		return nil
	}
	svc.Log.Error("a user's jobs and files can't be moved to her new name; her next request tries again", "user", caller.User, "error", err)
	if !couldReachNamesake(caller) {
		return nil
	}
	return fmt.Errorf("%s couldn't rename the users of its own key; try again, or ask its operator to read the log", svc.Name)
}

func (svc *Service) migrateOnce(ctx context.Context, name string, key site.OwnKey) error {
	if svc.LocalNames.Load().Users[name] != "" {
		return nil
	}
	e, err := svc.examine(ctx, name)
	if err == nil {
		to, withFiles := e.verdict(key.SharesName(name))
		_, err = svc.move(ctx, e, to, withFiles)
	}
	if err != nil {
		return fmt.Errorf("rename user %s to %s: %w", name, svc.prefix+name, err)
	}
	return nil
}

// AssignName says who owns the home, uploads and limits of a name, and the jobs of which the audit trail says nothing.
func (svc *Service) AssignName(ctx context.Context, caller identity.Caller, order wire.AssignName) (wire.AssignedName, error) {
	name := strings.TrimPrefix(order.User, svc.prefix)
	did, err := svc.audit.RequireRole(caller, audit.ActionAssign, "user:"+name, identity.RoleOperator)
	if err != nil {
		return wire.AssignedName{}, err
	}
	did.Reason = "to " + order.To
	to := store.Assignment(order.To)
	defer svc.lock()()
	names := svc.LocalNames.Load()
	switch {
	case name == "" || strings.HasPrefix(name, svc.prefix) || to != store.ToOwnKey && to != store.ToIssuer:
		return wire.AssignedName{}, problem.New(problem.CodeInvalid, "name a user, and assign to %s or %s", store.ToOwnKey, store.ToIssuer)
	case names == nil || names.Since == 0:
		return wire.AssignedName{}, problem.New(problem.CodeConflict, "%s has renamed no users of its own key: ask the node that warns", svc.Name)
	case names.Users[name] == store.ToOwnKey && to == store.ToOwnKey:
		return wire.AssignedName{Owner: svc.prefix + name}, nil
	case names.Users[name] == store.ToOwnKey:
		return wire.AssignedName{}, problem.New(problem.CodeConflict, "%s has the files of %s already, and that can't be undone", svc.prefix+name, name)
	}
	e, err := svc.examine(ctx, name)
	if err != nil {
		return wire.AssignedName{}, err
	}
	if names.Users[name] == "" && !e.unattributed && !e.limited {
		return wire.AssignedName{}, problem.New(problem.CodeNotFound, "%s has nothing to assign under the name %.80q: starling health lists the names", svc.Name, name)
	}
	return svc.move(context.WithoutCancel(ctx), e, to, to == store.ToOwnKey, svc.audit.Allowed(did))
}

// update stores a change of the state, with commands for the record.
func (svc *Service) update(ctx context.Context, edit func(*store.LocalNames), commands ...accounting.Command) error {
	next := store.LocalNames{Users: map[string]store.Assignment{}}
	if names := svc.LocalNames.Load(); names != nil {
		next.Since, next.Scanned = names.Since, names.Scanned
		maps.Copy(next.Users, names.Users)
	}
	edit(&next)
	err := svc.Engine.Do(ctx, func(tx *engine.Tx) error {
		tx.Record(commands...)
		tx.Store(func(disk *store.Tx) error { return disk.PutLocalNames(&next) })
		return nil
	})
	if err == nil {
		svc.LocalNames.Store(&next)
	}
	return err
}

// Warnings has a message for each name that waits for an operator.
func (svc *Service) Warnings() (warnings []string) {
	if names := svc.LocalNames.Load(); names != nil {
		for name, to := range names.Users {
			if to == store.Unassigned {
				warnings = append(warnings, svc.warning(name))
			}
		}
	}
	slices.Sort(warnings)
	return warnings
}

func (svc *Service) warning(name string) string {
	return fmt.Sprintf("the record doesn't say whether the files and limits of %[1]s belong to %[2]s%[1]s (auth.ownKey) or to a namesake. "+
		"The limits bind both until an operator runs: starling nodes assign %[1]s --to own-key (or --to issuer)", name, svc.prefix)
}

func (svc *Service) warn(warning string) {
	svc.Log.Warn("a user's name is ambiguous", "detail", warning)
}
