package ivoa

import (
	"errors"
	"fmt"
	"net/url"
	"slices"
	"strings"
)

// The events of a session that its user can be notified of.
const (
	NotifyStart = "start" // its program runs for the first time
	NotifyEnd   = "end"   // it has ended, in any way
	NotifyFail  = "fail"  // it has failed or was cancelled
)

// NotifyEvents returns all events.
func NotifyEvents() []string { return []string{NotifyStart, NotifyEnd, NotifyFail} }

// The channels of notifications.
const (
	ViaMail    = "mail"
	ViaWebhook = "webhook"
)

// MessageNotification is the kind of messages about a notification that isn't sent as it was asked for.
const MessageNotification = "urn:starling:message:notification"

// Mailto begins the target of a mail. By itself it means the address in the user's token.
const Mailto = "mailto:"

// Limits of one request.
const (
	MaxNotifyTargets = 4
	MaxNotifyBytes   = 2048 // of one target
)

// NotifyTarget asks for notifications. It is our own.
type NotifyTarget struct {
	// To is a mailto: address or the URL of a webhook. It may be a secret: sessions don't show it.
	To string `json:"to,omitempty"`
	// On are the events; none: all.
	On []string `json:"events,omitempty" xml:"event"`
	// Optional says that the session is to run even if the site can't notify.
	Optional bool `json:"optional,omitzero"`
}

// NotifyStatus is what a session shows of a NotifyTarget. A node that doesn't know notifications shows none.
type NotifyStatus struct {
	Via string   `json:"via,omitempty"`
	On  []string `json:"events,omitempty" xml:"event"`
	// Disabled says that the session's site sends nothing to this target. A message gives the reason.
	Disabled bool `json:"disabled,omitzero"`
}

// Address returns what follows mailto:, and whether the target is a mail.
func (t NotifyTarget) Address() (address string, isMail bool) {
	if len(t.To) < len(Mailto) || !strings.EqualFold(t.To[:len(Mailto)], Mailto) {
		return "", false
	}
	return strings.TrimSpace(t.To[len(Mailto):]), true
}

// Validate checks the form of a target. The error doesn't repeat the target.
func (t NotifyTarget) Validate() error {
	for _, event := range t.On {
		if !slices.Contains(NotifyEvents(), event) {
			return fmt.Errorf("%q is not an event: write start, end or fail", Clip(event))
		}
	}
	if len(t.To) > MaxNotifyBytes {
		return fmt.Errorf("the target has %d bytes; the limit is %d", len(t.To), MaxNotifyBytes)
	}
	if _, isMail := t.Address(); isMail {
		return nil
	}
	u, err := url.Parse(t.To)
	if err != nil || u.Scheme != "https" && u.Scheme != "http" || u.Hostname() == "" || strings.Contains(t.To, " ") {
		return errors.New("write mailto: for a mail to the address in your token, or the https:// URL of a webhook")
	}
	if u.User != nil {
		return errors.New("a webhook's URL can't have a user name or password; put a secret into its path or query")
	}
	return nil
}
