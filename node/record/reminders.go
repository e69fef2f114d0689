package record

import (
	"context"
	"slices"
	"strings"

	"starling/api/ivoa"
	"starling/federation/identity"
	"starling/node/broker/request"
	"starling/node/engine"
	"starling/node/store"
	"starling/scheduling"
)

// A node mails each warning once to the members and managers who have used it. It has no other way to know who they are.

const (
	// contactLifetime is a semester. Whoever has left a proposal gets no mail after that.
	contactLifetime = 183 * 24 * scheduling.Hour
	// contactRefresh is how often a contact that is in use is written again.
	contactRefresh = 24 * scheduling.Hour
)

// NoteContact remembers the address of a member or a manager, if this node would mail to it.
func (svc *Service) NoteContact(caller identity.Caller) {
	proposals := proposalsOf(caller)
	if len(proposals) == 0 || svc.Relay == nil || caller.Subject.Email.Address == "" {
		return
	}
	plan := request.PlanNotifications(svc.Node, []ivoa.NotifyTarget{{To: "mailto:"}}, caller.Subject.Email, false)
	if len(plan.Objections) > 0 {
		return
	}
	for _, proposal := range proposals {
		if err := svc.noteContact(proposal, caller.User, plan.Targets[0].To); err != nil {
			svc.Log.Error("the address for warnings about a budget can't be stored", "proposal", proposal, "error", err)
		}
	}
}

func (svc *Service) noteContact(proposal, user, address string) error {
	now := svc.Now()
	var known store.BudgetContact
	err := svc.Store.View(func(tx *store.Tx) (err error) {
		known, err = tx.BudgetContact(proposal, user)
		return err
	})
	if err != nil || known.To == address && now.Sub(known.Seen) < contactRefresh {
		return err
	}
	return svc.Store.Submit(func(tx *store.Tx) error {
		return editContact(tx, known, func(c *store.BudgetContact) { c.To, c.Seen = address, now })
	}, nil).Wait()
}

// editContact reads a contact again, since requests and Remind both write it. One without an address was erased meanwhile.
func editContact(tx *store.Tx, of store.BudgetContact, edit func(*store.BudgetContact)) error {
	c, err := tx.BudgetContact(of.Proposal, of.User)
	if err != nil {
		return err
	}
	edit(&c)
	if c.To == "" {
		return nil
	}
	return tx.PutBudgetContact(c)
}

// Remind mails the warnings that contacts haven't had.
func (svc *Service) Remind(ctx context.Context) error {
	var contacts []store.BudgetContact
	err := svc.Store.View(func(tx *store.Tx) (err error) {
		contacts, err = tx.BudgetContacts()
		return err
	})
	for i := 0; err == nil && i < len(contacts); i++ {
		err = svc.remind(ctx, contacts[i])
	}
	return err
}

func (svc *Service) remind(ctx context.Context, c store.BudgetContact) error {
	if svc.Now().Sub(c.Seen) > contactLifetime {
		return svc.Store.Submit(func(tx *store.Tx) error { return tx.DeleteBudgetContact(c) }, nil).Wait()
	}
	alerts, err := svc.alertsFor(ctx, c.Proposal, c.User)
	var keys, news []string
	for _, a := range alerts {
		keys = append(keys, a.key)
		if !slices.Contains(c.Sent, a.key) {
			news = append(news, a.text)
		}
	}
	if err != nil || svc.Relay == nil || slices.Equal(keys, c.Sent) {
		return err
	}
	return svc.Engine.Do(ctx, func(tx *engine.Tx) error {
		tx.Store(func(disk *store.Tx) error {
			return editContact(disk, c, func(c *store.BudgetContact) { c.Sent = keys })
		})
		if len(news) > 0 {
			svc.Notify(tx, &store.Notification{
				ID: svc.Mint.New(tx.Now()).String() + ".budget", User: c.User, Via: ivoa.ViaMail, To: c.To,
				Event: store.BudgetWarning, At: tx.Now(), Site: string(svc.Name), Reason: strings.Join(news, "\n"),
			})
		}
		return nil
	})
}
