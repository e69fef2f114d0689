package filestore

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/prometheus/client_golang/prometheus"

	"starling/accounting"
	"starling/accounting/ledger"
	"starling/federation/identity"
	"starling/federation/text"
	"starling/node/audit"
	"starling/node/data/tree"
	"starling/node/engine"
	"starling/node/store"
)

// expiryMetrics count what leaves homes by itself.
type expiryMetrics struct {
	expired prometheus.Counter
	deleted *prometheus.CounterVec
}

func newExpiryMetrics(registry prometheus.Registerer) expiryMetrics {
	m := expiryMetrics{
		expired: prometheus.NewCounter(prometheus.CounterOpts{
			Name: "starling_home_expired_bytes_total", Help: "Bytes that have expired in homes, and gone to the trash.",
		}),
		deleted: prometheus.NewCounterVec(prometheus.CounterOpts{
			Name: "starling_trash_deleted_bytes_total", Help: "Bytes deleted from the trash of homes, by reason (age, room).",
		}, []string{"reason"}),
	}
	m.deleted.WithLabelValues(string(deletedForAge))
	m.deleted.WithLabelValues(string(deletedForRoom))
	if registry != nil {
		registry.MustRegister(m.expired, m.deleted)
	}
	return m
}

// report audits, logs and counts the events of a home, and warns its owner. After a crash it may do so twice.
func (svc *Service) report(ctx context.Context, home string) error {
	h := svc.homes
	status, err := onHomes(ctx, h, "home status", h.status, home)
	if err != nil {
		return err
	}
	h.warnings.set(home, status.Deadlines)
	if len(status.Unreported) == 0 && !status.Remind {
		return nil
	}
	var mails []*store.Notification
	if status.Remind {
		mails, err = svc.reminders(home, status.Deadlines)
	}
	if err != nil {
		return err
	}
	owner, err := svc.ownerOfHome(ctx, home)
	if err != nil {
		return err
	}
	if err := svc.node.Engine.Do(ctx, func(tx *engine.Tx) error {
		for _, e := range status.Unreported {
			tx.Record(svc.audit.Allowed(svc.audited(owner, e)))
		}
		for _, mail := range mails {
			svc.Notify(tx, mail)
		}
		return nil
	}); err != nil {
		return err
	}
	for _, e := range status.Unreported {
		svc.logEvent(home, e)
	}
	_, err = onHomes(ctx, h, "expiry reported", h.forgetEvents, reported{home, len(status.Unreported)})
	return err
}

// ownerOfHome finds the owner behind the name of a directory. It is zero if this node has never heard of the owner.
func (svc *Service) ownerOfHome(ctx context.Context, home string) (owner accounting.Owner, err error) {
	has := func(o accounting.Owner) bool { return nameOfOwner(o.String()) == home }
	parts := strings.Split(home, ".")
	plain := accounting.OwnerID(parts[max(len(parts)-2, 0)]) // most ids are their own plain spelling
	candidates := []accounting.Owner{accounting.User(plain), accounting.Proposal(plain)}
	if i := slices.IndexFunc(candidates, has); i >= 0 {
		return candidates[i], nil
	}
	err = svc.node.Record.View(ctx, func(view accounting.View) error {
		owner = ledger.FirstOwner(view, has)
		return nil
	})
	return owner, err
}

// audited is an event for the audit trail. Erasure finds a user's records by her id, so a record without that id names
// neither her home nor her files.
func (svc *Service) audited(owner accounting.Owner, e expiryEvent) audit.Event {
	did := audit.Event{
		Caller: identity.Caller{User: accounting.Node(accounting.NodeName(svc.node.Name)).String()},
		Action: audit.ActionExpire, Object: "home:unknown", Rule: "userFiles.homeRetention",
	}
	switch e.Kind {
	case announced:
		did.Action, did.Reason = audit.ActionAnnounce, "to expire in two weeks"
	case expired:
		did.Reason = "moved to " + e.Day + " in the trash"
	case deletedForAge:
		did.Action, did.Reason = audit.ActionPurge, "deleted from "+e.Day+" in the trash"
	case deletedForRoom:
		did.Action, did.Reason = audit.ActionPurge, "deleted early from "+e.Day+" in the trash, for lack of room"
	}
	did.Reason = fmt.Sprintf("%s (%s) %s", countEntries(e.Entries), text.Bytes(float64(e.Bytes)), did.Reason)
	switch owner.Kind {
	case accounting.KindUser:
		did.Caller.User, did.Object = string(owner.ID), "home:"+string(owner.ID)
	case accounting.KindProposal:
		did.Object = owner.String()
	default:
		return did
	}
	did.Reason += ": " + tree.Printable(strings.Join(e.Names, ", "))
	if e.Entries > len(e.Names) {
		did.Reason += ", …"
	}
	return did
}

func countEntries(n int) string {
	if n == 1 {
		return "1 file or directory"
	}
	return fmt.Sprintf("%d files or directories", n)
}

func (svc *Service) logEvent(home string, e expiryEvent) {
	log := svc.node.Log.With("home", home, "entries", e.Entries, "bytes", e.Bytes)
	switch e.Kind {
	case announced:
		log.Info("unused files of a home expire in two weeks")
	case expired:
		log.Info("unused files of a home were moved to its trash", "day", e.Day)
		svc.homes.metrics.expired.Add(float64(e.Bytes))
	case deletedForAge:
		log.Info("old trash of a home was deleted", "day", e.Day)
		svc.homes.metrics.deleted.WithLabelValues(string(e.Kind)).Add(float64(e.Bytes))
	case deletedForRoom:
		log.Warn("trash of a home was deleted early, since its file system is nearly full", "day", e.Day)
		svc.homes.metrics.deleted.WithLabelValues(string(e.Kind)).Add(float64(e.Bytes))
	}
}
