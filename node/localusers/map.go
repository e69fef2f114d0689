// Package localusers finds the login under which a user's jobs run at a site, and the account of her proposal in its
// batch system. Ids match exactly. A source that fails is never taken for empty.
package localusers

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"sync/atomic"

	"starling/api/despatch"
	"starling/node/config"
)

// A source has the entries of a user and of her proposal, if there are any.
type source interface {
	read(ctx context.Context, user, proposal string) (entries, error)
	// trouble says for anybody why it can't be read; "" if it can, as far as that is known.
	trouble() string
}

// Map is a site's localUsers.
type Map struct {
	config.LocalUsers
	source    source
	log       *slog.Logger
	lastError atomic.Pointer[string]
}

// New returns nil for a site without localUsers. It reads nothing yet.
func New(c config.LocalUsers, log *slog.Logger) *Map {
	switch {
	case c.Map != "":
		return &Map{LocalUsers: c, source: &file{path: c.Map}, log: log}
	case len(c.Command) > 0:
		return &Map{LocalUsers: c, source: newCommand(c.Command), log: log}
	}
	return nil
}

// UnmappedError says that a user has no login. Its text follows the site's name.
type UnmappedError struct{ User, Contact string }

func (e *UnmappedError) Error() string {
	return fmt.Sprintf("runs jobs under their users' own logins, and has none for you. Ask %s for one, and give your id: %s",
		cmp.Or(e.Contact, "its operator"), e.User)
}

// ErrUnavailable says that the source has failed. Its text follows the site's name.
var ErrUnavailable = errors.New("can't look up your login at present. Its operator has been alerted")

// Find returns a queue with the login and the account. The error is ErrUnavailable or an *UnmappedError.
func (m *Map) Find(ctx context.Context, user, proposal string) (despatch.Queue, error) {
	found, err := m.source.read(ctx, user, proposal)
	if err != nil {
		if last := m.lastError.Swap(new(err.Error())); ctx.Err() == nil && (last == nil || *last != err.Error()) {
			m.log.Error("logins can't be looked up, so no job starts", "error", err)
		}
		return despatch.Queue{}, ErrUnavailable
	}
	m.lastError.Store(nil)
	login := cmp.Or(found[key{userKind, user}].name, m.Fallback)
	if login == "" {
		return despatch.Queue{}, &UnmappedError{User: user, Contact: m.Contact}
	}
	return despatch.Queue{Login: login, Account: found[key{proposalKind, proposal}].name}, nil
}

// Warnings are for the node's health, which anybody can read.
func (m *Map) Warnings() []string {
	if m == nil {
		return nil
	}
	if trouble := m.source.trouble(); trouble != "" {
		return []string{"no job starts, since logins can't be looked up: " + trouble}
	}
	return nil
}
