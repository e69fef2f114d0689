package store

import (
	"errors"
	"slices"

	"starling/federation/identity"
	"starling/scheduling"
)

// NotifyTarget is where a session's user is notified, and of what.
type NotifyTarget struct {
	Via string `json:"via"`
	// To is the mail address or the webhook's URL. It must not reach documents, messages or logs.
	To string   `json:"to,omitzero"`
	On []string `json:"events"`
	// Disabled says that this site sends nothing there.
	Disabled bool `json:"disabled,omitzero"`
}

// IsSilent reports whether nothing is sent to some of the targets.
func IsSilent(targets []NotifyTarget) bool {
	return slices.ContainsFunc(targets, func(t NotifyTarget) bool { return t.Disabled })
}

// WithoutAddresses returns targets as others than their user may know them.
func WithoutAddresses(targets []NotifyTarget) (shown []NotifyTarget) {
	for _, t := range targets {
		t.To = ""
		shown = append(shown, t)
	}
	return shown
}

// Notification is one message to one target, from its event until it is delivered or given up.
// It is complete without its session, which may be deleted meanwhile.
type Notification struct {
	// ID is the same wherever and however often the event is reported.
	ID      string             `json:"id"`
	User    string             `json:"user"`
	Session identity.UUID      `json:"session"`
	Via     string             `json:"via"`
	To      string             `json:"to"`
	Event   string             `json:"event"` // started, completed, failed, cancelled, HomeExpiring or BudgetWarning
	At      scheduling.Instant `json:"at"`

	Name     string      `json:"name,omitzero"`
	Site     string      `json:"site"`
	ExitCode *int        `json:"exitCode,omitempty"`
	Reason   string      `json:"reason,omitzero"`
	Runs     *RunsCounts `json:"runs,omitempty"`
}

// HomeExpiring is the event of a mail about a home. It has no session, and its Reason has a warning on each line.
const HomeExpiring = "expiring"

// BudgetWarning is the event of a mail about a proposal's allocations, which is like one about a home.
const BudgetWarning = "budget"

// RunsCounts is how the runs of an array stand.
type RunsCounts struct {
	Total     int `json:"total"`
	Completed int `json:"completed"`
	Failed    int `json:"failed"`
}

// key begins with the user, by whom EraseKeys finds it.
func (n *Notification) key() []byte { return []byte(n.User + "\x00" + n.ID) }

// PutNotification stores a notification that is to be sent.
func (tx siteRows) PutNotification(n *Notification) error {
	return tx.put(bucketNotifications, n.key(), n)
}

// HasNotification reports whether a notification is still to be sent.
func (tx siteRows) HasNotification(n *Notification) bool {
	return tx.Bucket(bucketNotifications).Get(n.key()) != nil
}

// DeleteNotification forgets a notification.
func (tx siteRows) DeleteNotification(n *Notification) error {
	return tx.Bucket(bucketNotifications).Delete(n.key())
}

// Notifications reads all that are to be sent. The error names those that are damaged.
func (tx siteRows) Notifications() (all []*Notification, damage error) {
	err := tx.Bucket(bucketNotifications).ForEach(func(key, value []byte) error {
		n := new(Notification)
		if err := decode(bucketNotifications, key, value, n); err != nil {
			damage = errors.Join(damage, err)
			return nil
		}
		all = append(all, n)
		return nil
	})
	return all, errors.Join(err, damage)
}
