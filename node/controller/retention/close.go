package retention

import (
	"context"
	"time"

	"starling/accounting"
	"starling/accounting/ledger"
	"starling/api/feature"
	"starling/api/wire"
	"starling/federation/identity"
	"starling/node/audit"
	"starling/node/billing"
	"starling/node/problem"
	"starling/node/site"
)

// Archives lists the closings of a period, or of all.
func (svc *Service) Archives(ctx context.Context, caller identity.Caller, period accounting.Period) ([]wire.Archive, error) {
	if err := svc.audit.Permit(ctx, caller, audit.ActionReadAll, "archives:"+string(svc.Name)); err != nil {
		return nil, err
	}
	return svc.archives(ctx, period)
}

func (svc *Service) archives(ctx context.Context, period accounting.Period) (list []wire.Archive, err error) {
	svc.mu.Lock() // before the record is read: a job that ends meanwhile has its signature there
	defer svc.mu.Unlock()
	closings, err := svc.closings(ctx, period)
	for _, c := range closings {
		a := wire.Archive{Closing: c}
		if c.State == accounting.Signing {
			a.Awaited, a.Witness = c.Awaited(svc.Record.Sites())
		}
		if c.SignedBy(svc.site()) {
			a.Directory = svc.directory(c)
		}
		if j := svc.jobs[c.Period]; j != nil && j.closing.Began == c.Began {
			a.Writing, a.Written, a.Error = j.failure == "", j.written.Load(), j.failure
		}
		list = append(list, a)
	}
	return list, err
}

func (svc *Service) closings(ctx context.Context, period accounting.Period) (list []accounting.Closing, err error) {
	err = svc.Record.View(ctx, func(view accounting.View) (err error) {
		list, err = ledger.Closings(view, period)
		return err
	})
	return list, err
}

// newest returns the last part of a period; its state is empty if there is none.
func (svc *Service) newest(ctx context.Context, period accounting.Period) (wire.Archive, error) {
	list, err := svc.archives(ctx, period)
	if len(list) == 0 {
		return wire.Archive{}, err
	}
	return list[len(list)-1], err
}

func (svc *Service) site() accounting.NodeName { return accounting.NodeName(svc.Name) }

// ClosePeriod begins to close a period, or joins the closing that another site has begun. The node then writes and
// signs its archive in the background; Archives shows how far it is.
func (svc *Service) ClosePeriod(ctx context.Context, caller identity.Caller, order wire.ClosePeriod) (wire.Archive, error) {
	did, a, err := svc.prepare(ctx, caller, order.Period)
	if err != nil {
		return a, err
	}
	commands := []accounting.Command{svc.audit.Allowed(did)}
	switch {
	case a.State == accounting.Removing || a.Writing || a.State == accounting.Signing && a.SignedBy(svc.site()):
		a.Duplicate = true
		return a, nil
	case a.State != accounting.Signing:
		found, err := svc.mayBegin(ctx, order, a.State == accounting.Closed)
		if a.Duplicate = !found; err != nil || !found {
			return a, err
		}
		commands = append(commands, accounting.BeginClosing{Period: order.Period, Node: svc.site(), Time: accounting.Instant(svc.Now())})
	}
	if err := svc.commit(ctx, commands...); err != nil {
		return a, svc.unavailable(ctx, err)
	}
	if a, err = svc.newest(ctx, order.Period); err != nil {
		return a, err
	}
	if a.State != accounting.Signing {
		return a, problem.New(problem.CodeConflict, "the closing of %s has changed in the meantime; try again", order.Period)
	}
	svc.addJob(a.Closing)
	return svc.newest(ctx, order.Period)
}

// prepare checks an order about a period, and returns the period's last part as all sites know it.
func (svc *Service) prepare(ctx context.Context, caller identity.Caller, period accounting.Period) (audit.Event, wire.Archive, error) {
	did, err := svc.audit.RequireRole(caller, audit.ActionClose, "period:"+accounting.Clip(string(period)), identity.RoleOperator, identity.RoleAccountant)
	if err != nil {
		return did, wire.Archive{}, err
	}
	if err := period.Validate(); err != nil {
		return did, wire.Archive{}, &problem.Problem{Code: problem.CodeInvalid, Field: "/period", Detail: "must be the name of a period, such as 2026A"}
	}
	if err := svc.Require(feature.Closing, "closing a period"); err != nil {
		return did, wire.Archive{}, err
	}
	timeout, cancel := context.WithTimeout(ctx, site.RecordPatience)
	defer cancel()
	err = svc.Barrier(timeout)
	if err == nil {
		err = svc.Strong(timeout)
	}
	if err != nil {
		return did, wire.Archive{}, svc.unavailable(ctx, err)
	}
	a, err := svc.newest(ctx, period)
	return did, a, err
}

func (svc *Service) unavailable(ctx context.Context, err error) error {
	if ctx.Err() != nil {
		return ctx.Err()
	}
	p := problem.New(problem.CodeUnavailable, "closing a period needs the federation's record, but %s; try again later", svc.billing.WhyBehind(err))
	p.RetryAfter = 5 * time.Second
	return p
}

// mayBegin refuses a period that isn't ready, and reports whether it has attempts to archive.
func (svc *Service) mayBegin(ctx context.Context, order wire.ClosePeriod, closedBefore bool) (found bool, err error) {
	for cursor := accounting.Cursor(""); ; {
		var page []accounting.ArchivedAttempt
		if err := svc.Record.View(ctx, func(view accounting.View) (err error) {
			page, cursor, err = ledger.ClosingAttempts(view, order.Period, cursor, 1)
			return err
		}); err != nil {
			return false, err
		}
		if len(page) > 0 {
			break
		}
		if cursor == "" && closedBefore {
			return false, nil
		}
		if cursor == "" {
			return false, problem.New(problem.CodeNotFound, "no attempt of a period %q has ended; semesters are written like 2026A (from February) and 2026B (from August)", string(order.Period))
		}
	}
	return true, billing.RefusedByRecord(svc.Record.View(ctx, func(view accounting.View) error {
		end, err := ledger.PeriodEnd(view, order.Period)
		if err != nil {
			return err
		}
		if end > accounting.Instant(svc.Now()) && !order.Early {
			return problem.New(problem.CodeConflict, "period %s lasts until %s; --early archives what has ended so far, which can't be corrected or disputed afterwards", order.Period, end.Time().Format(time.DateOnly))
		}
		_, err = ledger.Try(view, accounting.BeginClosing{Period: order.Period, Node: svc.site(), Time: accounting.Instant(svc.Now())})
		return err
	}))
}

// CancelClosing gives up a closing that not all sites have signed. Any site may: nothing is lost by it.
func (svc *Service) CancelClosing(ctx context.Context, caller identity.Caller, period accounting.Period) error {
	did, a, err := svc.prepare(ctx, caller, period)
	switch {
	case err != nil:
		return err
	case a.State == "":
		return problem.New(problem.CodeNotFound, "period %s is not being closed", period)
	case a.State == accounting.Signing:
		did.Reason = "cancelled"
		if err := svc.commit(ctx, svc.audit.Allowed(did), accounting.CancelClosing{Period: period, Began: a.Began}); err != nil {
			return svc.unavailable(ctx, err)
		}
		if now, err := svc.newest(ctx, period); err != nil || now.Began != a.Began {
			return err
		}
	}
	return problem.New(problem.CodeConflict, "all sites have signed the closing of %s, and it can't be cancelled any more", period)
}
