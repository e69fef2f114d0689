package filestore

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"
	"time"

	"starling/accounting"
	"starling/api/ivoa"
	"starling/federation/identity"
	"starling/node/broker/request"
	"starling/node/store"
)

// warnings has the deadlines of the homes that have any, so that no request waits for the file system to learn them.
type warnings struct {
	mu     sync.Mutex
	byHome map[string]deadlines
	stale  map[string]bool // those that were opened since
}

func (w *warnings) set(home string, d deadlines) {
	w.mu.Lock()
	defer w.mu.Unlock()
	if w.byHome == nil {
		w.byHome, w.stale = map[string]deadlines{}, map[string]bool{}
	}
	w.byHome[home] = d
	if d.first().IsZero() {
		delete(w.byHome, home)
	}
}

func (w *warnings) of(home string) deadlines {
	w.mu.Lock()
	defer w.mu.Unlock()
	return w.byHome[home]
}

func (w *warnings) opened(home string) {
	w.mu.Lock()
	defer w.mu.Unlock()
	if _, warned := w.byHome[home]; warned {
		w.stale[home] = true
	}
}

func (w *warnings) takeStale() (homes []string) {
	w.mu.Lock()
	defer w.mu.Unlock()
	for home := range w.stale {
		homes = append(homes, home)
	}
	clear(w.stale)
	return homes
}

// RefreshWarnings looks again at the homes with warnings that were opened meanwhile. It must not overlap with Sweep.
func (svc *Service) RefreshWarnings(ctx context.Context) (err error) {
	if svc.homes == nil {
		return nil
	}
	for _, home := range svc.homes.warnings.takeStale() {
		err = errors.Join(err, svc.report(ctx, home))
	}
	return err
}

// maxProposalsNamed bounds the warnings, which are headers of an answer. A proxy may take only 4 KiB of those.
const maxProposalsNamed = 2

// ExpiryWarnings says what is about to expire or to be deleted in a user's home, and in those of her proposals.
func (svc *Service) ExpiryWarnings(caller identity.Caller) (lines []string) {
	if svc.homes == nil || caller.User == "" {
		return nil
	}
	type warned struct {
		accounting.Owner
		deadlines
	}
	of := func(owner accounting.Owner) warned {
		return warned{owner, svc.homes.warnings.of(nameOfOwner(owner.String()))}
	}
	own := of(accounting.User(accounting.OwnerID(caller.User)))
	lines = svc.warningsOf(own.Owner, own.deadlines)
	var proposals []warned
	for _, proposal := range slices.Sorted(slices.Values(caller.Proposals)) {
		if home := of(accounting.Proposal(accounting.OwnerID(proposal))); !home.first().IsZero() {
			proposals = append(proposals, home)
		}
	}
	if len(proposals) == 0 || !svc.serves(caller, ivoa.StoreProposal) {
		return lines
	}
	slices.SortStableFunc(proposals, func(a, b warned) int { return a.first().Compare(b.first()) })
	for _, home := range proposals[:min(len(proposals), maxProposalsNamed)] {
		lines = append(lines, svc.warningsOf(home.Owner, home.deadlines)...)
	}
	if more := len(proposals) - maxProposalsNamed; more > 0 {
		lines = append(lines, fmt.Sprintf("the same holds for %d more of your proposals at %s, from %s on",
			more, svc.node.Name, proposals[maxProposalsNamed].first().UTC().Format(time.DateOnly)))
	}
	return lines
}

// warningsOf names no files: a mail may reach somebody who has left the proposal.
func (svc *Service) warningsOf(owner accounting.Owner, d deadlines) (lines []string) {
	called, home, trash := "your home", ivoa.StoreHome, storeTrash
	if owner.Kind == accounting.KindProposal {
		flag := "--proposal " + string(owner.ID) + " "
		called, home, trash = "the home of proposal "+string(owner.ID), flag+ivoa.StoreProposal, flag+storeProposalTrash
	}
	if !d.Expiry.IsZero() {
		lines = append(lines, fmt.Sprintf(
			"unused files in %s at %s expire from %s on: `starling ls -la %s@%[2]s:` shows which; use those that you need",
			called, svc.node.Name, d.Expiry.UTC().Format(time.DateOnly), home))
	}
	if !d.Deletion.IsZero() {
		lines = append(lines, fmt.Sprintf(
			"files in %s at %s have expired, and are deleted from %s on: `starling ls -l %s@%[2]s:` shows them, "+
				"and `starling mv` takes them back",
			called, svc.node.Name, d.Deletion.UTC().Format(time.DateOnly), trash))
	}
	return lines
}

// noteContact remembers the address of a user who opens a home, if this node would mail to it.
func (svc *Service) noteContact(caller identity.Caller, owner accounting.Owner) {
	if svc.node.Relay == nil || caller.Subject.Email.Address == "" {
		return
	}
	plan := request.PlanNotifications(svc.node, []ivoa.NotifyTarget{{To: "mailto:"}}, caller.Subject.Email, false)
	if len(plan.Objections) > 0 {
		return
	}
	c := store.HomeContact{Home: nameOfOwner(owner.String()), Owner: owner, User: caller.User, To: plan.Targets[0].To}
	known := false
	err := svc.node.Store.View(func(tx *store.Tx) (err error) {
		known, err = tx.HasHomeContact(c)
		return err
	})
	if err == nil && !known {
		err = svc.node.Store.Submit(func(tx *store.Tx) error { return tx.PutHomeContact(c) }, nil).Wait()
	}
	if err != nil {
		svc.node.Log.Error("the address for warnings about a home can't be stored", "home", c.Home, "error", err)
	}
}

// reminders returns a mail for each user who has opened a home.
func (svc *Service) reminders(home string, d deadlines) (mails []*store.Notification, err error) {
	var contacts []store.HomeContact
	err = svc.node.Store.View(func(tx *store.Tx) (err error) {
		contacts, err = tx.HomeContacts(home)
		return err
	})
	now := svc.node.Now()
	for _, c := range contacts {
		if lines := svc.warningsOf(c.Owner, d); len(lines) > 0 && svc.node.Relay != nil {
			mails = append(mails, &store.Notification{
				ID: svc.node.Mint.New(now).String() + ".expiry", User: c.User, Via: ivoa.ViaMail, To: c.To,
				Event: store.HomeExpiring, At: now, Site: string(svc.node.Name), Reason: strings.Join(lines, "\n"),
			})
		}
	}
	return mails, err
}
