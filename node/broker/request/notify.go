package request

import (
	"errors"
	"fmt"
	"net/url"
	"slices"
	"strconv"
	"strings"

	"starling/api/ivoa"
	"starling/federation/identity"
	"starling/federation/mail"
	"starling/federation/outbound"
	"starling/node/site"
	"starling/node/store"
)

// NotifyPlan is what a site makes of the notifications that a request asks for. Its messages name no
// address or URL, since they reach colleagues and the record.
type NotifyPlan struct {
	Targets  []store.NotifyTarget
	Warnings []ivoa.Message // for the session
	// Objections make the answer NO. Hopeless says that every site would make one of them.
	Objections []ivoa.Message
	Hopeless   bool
}

// Apply gives a new session its targets.
func (p NotifyPlan) Apply(s *store.Session) {
	s.Notify, s.Messages = p.Targets, append(s.Messages, p.Warnings...)
}

// PlanNotifications checks the targets of a request. A session that is moving isn't refused for them: to
// run matters more.
func PlanNotifications(node *site.Node, wanted []ivoa.NotifyTarget, email identity.Email, moving bool) (p NotifyPlan) {
	say := func(level ivoa.Level, template string, pairs ...string) ivoa.Message {
		return ivoa.NewMessage(node.Now().Time(), level, ivoa.MessageNotification, template, pairs...)
	}
	if len(wanted) > ivoa.MaxNotifyTargets {
		tooMany := say(ivoa.LevelError, "/notify has {count} targets; the limit is {limit}", "count", strconv.Itoa(len(wanted)), "limit", strconv.Itoa(ivoa.MaxNotifyTargets))
		return NotifyPlan{Objections: []ivoa.Message{tooMany}, Hopeless: true}
	}
	for i, w := range wanted {
		if err := w.Validate(); err != nil {
			p.Hopeless, p.Objections = true, append(p.Objections, say(ivoa.LevelError, "{path}: {reason}", "path", fmt.Sprint("/notify/", i), "reason", err.Error()))
			continue
		}
		target, refused := resolveTarget(node, w, email)
		switch {
		case refused == nil:
		case errors.Is(refused, errOtherAddress) && w.Optional:
			p.Warnings = append(p.Warnings, say(ivoa.LevelWarn, "mail goes to the address in your token, not to the one you specified"))
		case w.Optional || moving:
			target.To, target.Disabled = "", true
			p.Warnings = append(p.Warnings, say(ivoa.LevelWarn, "no {via} will be sent: {reason}", "via", ChannelName(target.Via), "reason", refused.Error()))
		default:
			p.Hopeless = p.Hopeless || errors.Is(refused, errOtherAddress)
			p.Objections = append(p.Objections, say(ivoa.LevelError, "no {via} can be sent: {reason}", "via", ChannelName(target.Via), "reason", refused.Error()))
		}
		p.add(target)
	}
	return p
}

// add merges a target with an earlier one for the same place, which would get everything twice.
func (p *NotifyPlan) add(t store.NotifyTarget) {
	i := slices.IndexFunc(p.Targets, func(earlier store.NotifyTarget) bool { return !t.Disabled && earlier.To == t.To })
	if i < 0 {
		p.Targets = append(p.Targets, t)
		return
	}
	p.Targets[i].On = notifyEvents(slices.Concat(p.Targets[i].On, t.On))
}

// notifyEvents returns the named events in their usual order, or all if none is named.
func notifyEvents(named []string) []string {
	return slices.DeleteFunc(ivoa.NotifyEvents(), func(event string) bool { return len(named) > 0 && !slices.Contains(named, event) })
}

// ChannelName names a way to notify, for messages.
func ChannelName(via string) string {
	if via == ivoa.ViaWebhook {
		return "webhook notification"
	}
	return "mail"
}

var errOtherAddress = errors.New("mail goes only to the address in your token, but you specified another; write mailto: without an address")

// resolveTarget finds where a valid target's notifications go, and why this site wouldn't send them.
func resolveTarget(node *site.Node, w ivoa.NotifyTarget, email identity.Email) (store.NotifyTarget, error) {
	if named, isMail := w.Address(); isMail {
		return store.NotifyTarget{Via: ivoa.ViaMail, To: email.Address, On: notifyEvents(w.On)}, checkMail(node, named, email)
	}
	target := store.NotifyTarget{Via: ivoa.ViaWebhook, To: w.To, On: notifyEvents(w.On)}
	u, _ := url.Parse(w.To) // it is valid
	if refusal := new(outbound.Refusal); errors.As(node.Outbound.Check(u), &refusal) {
		return target, fmt.Errorf("for %s, the webhook's address %s", node.Name, refusal.Why)
	}
	return target, nil
}

func checkMail(node *site.Node, named string, email identity.Email) error {
	unescaped, _ := url.PathUnescape(named)
	switch {
	case node.Relay == nil:
		return NoRelayError(node)
	case email.Address == "":
		return errors.New("your token has no mail address (the email claim); log in with the email scope, or use a webhook")
	case !mail.IsAddress(email.Address):
		return errors.New("the email claim in your token is not a plain ASCII address; correct it at your issuer")
	case email.Verified == "" && !node.Mail.AssumeVerified:
		return fmt.Errorf("your token doesn't say that its address is verified (the email_verified claim), which %s requires; ask its operator, or use a webhook", node.Name)
	case email.Verified != "" && email.Verified != identity.EmailVerified:
		return errors.New("the address in your token is not verified; verify it at your issuer, and log in again")
	case named != "" && !strings.EqualFold(named, email.Address) && !strings.EqualFold(unescaped, email.Address):
		return errOtherAddress
	}
	return nil
}

// NoRelayError says that a node sends no mail.
func NoRelayError(node *site.Node) error {
	return fmt.Errorf("%s has no mail relay; use a webhook, or ask its operator to set mail.relay", node.Name)
}

// EmailFor returns a user's address if a request needs it, so that it is stored only then.
func EmailFor(wanted []ivoa.NotifyTarget, email identity.Email) identity.Email {
	for _, w := range wanted {
		if _, isMail := w.Address(); isMail {
			return email
		}
	}
	return identity.Email{}
}
