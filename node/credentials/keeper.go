package credentials

import (
	"cmp"
	"context"
	"encoding/json/v2"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"starling/api/auth/exchange"
	"starling/api/ivoa"
	"starling/federation/identity"
)

// Issuer exchanges tokens of its users.
type Issuer interface {
	Exchange(ctx context.Context, subject identity.Secret, w exchange.Want) (exchange.Token, error)
	Refresh(ctx context.Context, refresh identity.Secret, w exchange.Want) (exchange.Token, error)
}

var _ Issuer = (*exchange.Client)(nil)

// Options is what a Keeper is made of.
type Options struct {
	Dir     string // the data directory, which has the key
	Sources []Source
	Targets []Source          // to which results are sent: each with the scope that lets somebody write
	Issuers map[string]Issuer // by their URL
	Now     func() time.Time  // nil: time.Now
}

// Keeper gets the tokens that sessions need for their data. It remembers nothing:
// what it seals its caller keeps. It is safe for concurrent use.
type Keeper struct {
	Options
	key [keyBytes]byte
}

// Open reads the key, or makes it.
func Open(o Options) (*Keeper, error) {
	if o.Now == nil {
		o.Now = time.Now
	}
	key, err := loadKey(o.Dir)
	if err != nil {
		return nil, fmt.Errorf("read the key of the tokens for data: %w", err)
	}
	return &Keeper{o, key}, nil
}

// Needs lists the tokens that data at these locations need; none is the usual
// case. The error is for the user.
func (k *Keeper) Needs(locations []string) ([]Need, error) { return needsOf(k.Sources, locations) }

// WithReplicas adds to needs the optional tokens of further sources, for replicas at these locations.
func (k *Keeper) WithReplicas(needs []Need, locations []string) []Need {
	for _, source := range k.Sources {
		if slices.ContainsFunc(needs, func(n Need) bool { return n.Source == source }) {
			continue
		}
		there := slices.DeleteFunc(slices.Clone(locations), func(l string) bool {
			best := sourceOf(k.Sources, l)
			return best == nil || *best != source
		})
		if more, err := needsOf(k.Sources, there); err == nil && len(more) == 1 {
			more[0].Optional = true
			needs = append(needs, more[0])
		}
	}
	return needs
}

// NeedsToWrite lists the tokens that it takes to send results to locations. A directory's ends with a
// slash.
func (k *Keeper) NeedsToWrite(locations []string) ([]Need, error) {
	files := make([]string, len(locations))
	for i, location := range locations {
		files[i] = strings.TrimRight(ivoa.SplitURL(location).Base, "/")
	}
	return needsOf(k.Targets, files)
}

// ForPrograms reports whether executors that aren't built in get tokens to run programs at a service.
// A nil Keeper has none.
func (k *Keeper) ForPrograms(service string) bool {
	if k == nil {
		return false
	}
	source, _, err := match(k.Sources, service)
	return err == nil && source != nil && source.Programs
}

// Missing says, in words for the user, why a caller can't get a token; nil if she
// probably can.
func (k *Keeper) Missing(caller identity.Caller, n Need) error {
	switch {
	case k.Issuers[n.Issuer] == nil:
		return fmt.Errorf("this site has no client at issuer %s to get one with; its operator should look at auth.issuers", n.Issuer)
	case caller.Loan != nil && !caller.Loan.Covers(n.URL, n.Writes, n.Words):
		return errors.New("the array's tokens don't cover it; submit the remaining runs again")
	case caller.Loan != nil:
	case caller.Token.IsZero() && len(caller.Via) > 0:
		return fmt.Errorf("%s asked on your behalf, and has no token of yours to give; ask this site itself", caller.Via[len(caller.Via)-1])
	case caller.Token.IsZero():
		return fmt.Errorf("you sent none; log in at issuer %s", n.Issuer)
	case caller.Subject.Issuer != n.Issuer:
		return fmt.Errorf("issuer %s must issue it, and your token is from another; log in there", n.Issuer)
	}
	return nil
}

// entry is a token as it is kept: one that can be renewed, or one that lasts.
type entry struct {
	Source   Source    `json:"source"`
	Words    []string  `json:"words"`
	Dropped  []string  `json:"dropped,omitempty"` // of Words; INDIGO IAM refuses a refresh that asks for them
	Refresh  string    `json:"refresh,omitempty"`
	Access   string    `json:"access,omitempty"`
	Expires  time.Time `json:"expires,omitzero"` // of Access
	Optional bool      `json:"optional,omitzero"`
	User     string    `json:"user,omitempty"` // of a token for a peer
}

// want is what a refreshed token may be good for. A token for a peer must not have offline_access.
func (e entry) want() exchange.Want {
	scope := slices.DeleteFunc(slices.Clone(e.Words), func(word string) bool { return slices.Contains(e.Dropped, word) })
	return exchange.Want{Audience: e.Source.Audience, Scope: scope, Offline: e.User == ""}
}

// Acquire exchanges a caller's token for those that a session needs. Sealed is to
// be kept with the session.
func (k *Keeper) Acquire(ctx context.Context, session identity.UUID, caller identity.Caller, needs []Need) (sealed []byte, life Lifetime, err error) {
	var kept []entry
	for _, n := range needs {
		token, err := k.acquire(ctx, caller, n)
		if err != nil && n.Optional {
			continue
		}
		if err != nil {
			return nil, Lifetime{}, &Error{Source: n.Source, Cause: err}
		}
		e := entry{Source: n.Source, Words: n.Words, Optional: n.Optional, Refresh: token.Refresh.Reveal()}
		if token.Refresh.IsZero() {
			e.Access, e.Expires = token.Access.Reveal(), token.Expires
		}
		if token.Dropped != nil {
			e.Dropped = token.Dropped.Scope
		}
		kept = append(kept, e)
		life.add(token, n, caller)
	}
	sealed, err = k.seal(session, kept)
	return sealed, life, err
}

// acquire gets one token: one that can be renewed, if the issuer gives such.
func (k *Keeper) acquire(ctx context.Context, caller identity.Caller, n Need) (exchange.Token, error) {
	if err := k.Missing(caller, n); err != nil {
		return exchange.Token{}, err
	}
	token, err := k.Issuers[n.Issuer].Exchange(ctx, caller.Token, exchange.Want{Audience: n.Audience, Scope: n.Words, Offline: true})
	return token, cmp.Or(err, token.Useless())
}

// Token is what the server of some data wants to see.
type Token struct {
	Secret  identity.Secret
	Expires time.Time
	// RenewBy and NeedsLogin are as in a Lifetime.
	RenewBy    time.Time
	NeedsLogin bool
	scope      []string
}

// Tokens finds tokens by the location of the data.
type Tokens struct {
	// Incomplete says that an optional token is missing because its issuer is away.
	Incomplete bool
	sources    []Source
	tokens     map[Source]Token
}

// For returns the token that the server of a location wants to see from who reads there.
func (t Tokens) For(location string) (Token, bool) { return t.find(location, false) }

// ToWrite returns the token that the server of a location wants to see from who writes there.
func (t Tokens) ToWrite(location string) (Token, bool) { return t.find(location, true) }

// RenewBy is as in a Lifetime.
func (t Tokens) RenewBy() (first time.Time) {
	for _, token := range t.tokens {
		first = FirstEnd(first, token.RenewBy)
	}
	return first
}

// Expired reports whether any of them has.
func (t Tokens) Expired(now time.Time) bool {
	for _, token := range t.tokens {
		if !now.Before(token.Expires) {
			return true
		}
	}
	return false
}

func (t Tokens) find(location string, writes bool) (Token, bool) {
	sources := slices.DeleteFunc(slices.Clone(t.sources), func(s Source) bool { return s.Writes != writes })
	source, _, err := match(sources, location)
	if err != nil || source == nil {
		return Token{}, false
	}
	token, found := t.tokens[*source]
	return token, found
}

// Fresh gets access tokens for what was sealed for a session. Where an issuer has
// replaced a refresh token, replaced is to be kept instead of what was sealed,
// before any of the tokens is used and also where there is an error: the old one is
// good for nothing any more. The error is an *Error.
func (k *Keeper) Fresh(ctx context.Context, session identity.UUID, sealed []byte) (tokens Tokens, replaced []byte, err error) {
	kept, err := k.open(session, sealed)
	if err != nil {
		return Tokens{}, nil, &Error{Cause: err}
	}
	tokens, changed := Tokens{tokens: map[Source]Token{}}, false
	for i, e := range kept {
		token, renewed, failure := k.fresh(ctx, e)
		if renewed != "" && renewed != e.Refresh {
			kept[i].Refresh, changed = renewed, true
		}
		if failure != nil && e.Optional {
			tokens.Incomplete = tokens.Incomplete || errors.Is(failure, exchange.ErrUnavailable)
			continue
		}
		if failure != nil {
			err = &Error{Source: e.Source, Cause: failure}
			break
		}
		tokens.sources = append(tokens.sources, e.Source)
		tokens.tokens[e.Source] = token
	}
	if changed {
		var failure error
		if replaced, failure = k.seal(session, kept); failure != nil {
			err = &Error{Cause: failure}
		}
	}
	if err != nil {
		return Tokens{}, replaced, err
	}
	return tokens, replaced, nil
}

// fresh gets one access token, and the refresh token that replaces the one it was
// got with, "" where none does.
func (k *Keeper) fresh(ctx context.Context, e entry) (Token, string, error) {
	if e.Refresh == "" {
		if !k.Now().Before(e.Expires) {
			return Token{}, "", fmt.Errorf("it ended at %s, and issuer %s gave none that can be renewed", e.Expires.UTC().Format(time.RFC3339), e.Source.Issuer)
		}
		return Token{Secret: identity.NewSecret(e.Access), Expires: e.Expires, scope: e.Words}, "", nil
	}
	issuer := k.Issuers[e.Source.Issuer]
	if issuer == nil {
		return Token{}, "", fmt.Errorf("this site has no client at issuer %s any more", e.Source.Issuer)
	}
	token, err := issuer.Refresh(ctx, identity.NewSecret(e.Refresh), e.want())
	return Token{token.Access, token.Expires, token.RefreshExpires, needsLogin(token), e.Words}, token.Refresh.Reveal(), err
}

func (k *Keeper) seal(session identity.UUID, kept []entry) ([]byte, error) {
	plain, err := json.Marshal(kept)
	if err != nil {
		return nil, err
	}
	return seal(k.key, session, plain)
}

func (k *Keeper) open(session identity.UUID, sealed []byte) ([]entry, error) {
	plain, err := open(k.key, session, sealed)
	if err != nil {
		return nil, err
	}
	var kept []entry
	if err := json.Unmarshal(plain, &kept); err != nil {
		return nil, errSealed
	}
	return kept, nil
}

// Error is why there is no token for some data, in words for their user.
type Error struct {
	Source Source // zero: all
	Cause  error
}

// Error implements error.
func (e *Error) Error() string {
	if e.Source == (Source{}) {
		return e.Cause.Error()
	}
	return fmt.Sprintf("the data at %s need a token: %v", e.Source.URL, e.Cause)
}

// Unwrap gives the cause.
func (e *Error) Unwrap() error { return e.Cause }

// Passing reports whether the same a little later may fare better.
func (e *Error) Passing() bool { return errors.Is(e.Cause, exchange.ErrUnavailable) }

// Token gets a token for a service at once, on behalf of a caller who waits; it is empty where the
// service wants none. A nil Keeper knows none that does. The error is for the user.
func (k *Keeper) Token(ctx context.Context, caller identity.Caller, service string) (identity.Secret, error) {
	if k == nil {
		return identity.Secret{}, nil
	}
	source, err := serviceIn(k.Sources, service)
	if err != nil || source == nil {
		return identity.Secret{}, err
	}
	n := source.service()
	if err := k.Missing(caller, n); err != nil {
		return identity.Secret{}, fmt.Errorf("%s needs a token; %w", n.URL, err)
	}
	if caller.Loan != nil {
		return caller.Loan.ForService(service), nil
	}
	token, err := k.Issuers[n.Issuer].Exchange(ctx, caller.Token, exchange.Want{Audience: n.Audience, Scope: n.Words})
	if refused := new(exchange.Refusal); errors.As(err, &refused) && refused.Code == "invalid_scope" || token.Useless() != nil {
		// It may be a file of a storage in which she can read only some.
		if narrow, _ := k.Needs([]string{service}); len(narrow) == 1 && !slices.Equal(narrow[0].Words, n.Words) {
			token, err = k.Issuers[n.Issuer].Exchange(ctx, caller.Token, exchange.Want{Audience: n.Audience, Scope: narrow[0].Words})
		}
	}
	return token.Access, err
}
