package rucio

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"path"
	"slices"
	"strings"
	"time"

	"starling/node/data/catalogue"
	"starling/node/data/catalogue/internal/service"
)

// The comments of our rules.
const (
	// pinComment begins that of a rule which keeps data for a session. No other rule is ever changed or deleted.
	pinComment    = "starling: needed by session "
	resultComment = "results of starling"
)

// newRule is a rule as it is requested.
type newRule struct {
	DIDs       []did  `json:"dids,omitempty"`
	Account    string `json:"account"`
	Copies     int    `json:"copies"`
	Expression string `json:"rse_expression"`
	Grouping   string `json:"grouping"`
	Lifetime   int64  `json:"lifetime,omitempty"` // in seconds; 0: for ever
	Activity   string `json:"activity"`
	Comment    string `json:"comment"`
}

// ruleAt describes a rule for one copy at an element.
func (c *Client) ruleAt(ctx context.Context, as catalogue.Tokens, element, comment string) (newRule, error) {
	account, err := c.account(ctx, as)
	return newRule{Account: account, Copies: 1, Expression: element, Grouping: "DATASET", Activity: "User Subscriptions", Comment: comment}, err
}

// rule is a rule as Rucio reports it.
type rule struct {
	ID         string `json:"id"`
	Account    string `json:"account"`
	Expression string `json:"rse_expression"`
	State      string `json:"state"`
	Here       int    `json:"locks_ok_cnt"`
	Coming     int    `json:"locks_replicating_cnt"`
	Stuck      int    `json:"locks_stuck_cnt"`
	Error      string `json:"error"`
	ExpiresAt  string `json:"expires_at"`
	Comment    string `json:"comments"`
}

func (r rule) isPin() bool { return strings.HasPrefix(r.Comment, pinComment) && r.ExpiresAt != "" }

// lasts reports whether a rule is there for so many seconds more; 0: for ever.
func (r rule) lasts(now time.Time, seconds int64) bool {
	if r.ExpiresAt == "" {
		return true
	}
	end, err := time.Parse(time.RFC1123, r.ExpiresAt)
	return err == nil && seconds > 0 && end.Sub(now) >= time.Duration(seconds)*time.Second
}

// ensureRule returns the id of a rule that lasts as long as the wanted one. It makes one if there is none.
func (c *Client) ensureRule(ctx context.Context, as catalogue.Tokens, of did, want newRule) (string, error) {
	id, err := c.addRule(ctx, as, of, want)
	if service.Refused(err).Kind != "DuplicateRule" {
		return id, err
	}
	var existing []rule
	err = stream(ctx, c, as, get("dids/"+pathOf(of)+"/rules"), func(r rule) error {
		if r.Account == want.Account && strings.Trim(r.Expression, "()") == want.Expression {
			existing = append(existing, r)
		}
		return nil
	})
	if err != nil {
		return "", err
	}
	if i := slices.IndexFunc(existing, func(r rule) bool { return r.lasts(c.Now(), want.Lifetime) }); i >= 0 {
		return existing[i].ID, nil
	}
	if i := slices.IndexFunc(existing, rule.isPin); i >= 0 && want.Lifetime > 0 {
		if err := c.extend(ctx, as, existing[i].ID, want.Lifetime); !denied(err) {
			return existing[i].ID, err
		}
	}
	// The old rule is left to expire. An account can have a second one only with another expression, and
	// parentheses make one that means the same.
	for slices.ContainsFunc(existing, func(r rule) bool { return r.Expression == want.Expression }) {
		want.Expression = "(" + want.Expression + ")"
	}
	return c.addRule(ctx, as, of, want)
}

// denied reports whether Rucio's policy forbids a request. The default one lets only administrators change
// or delete a rule.
func denied(err error) bool { return service.Refused(err).Kind == "AccessDenied" }

func (c *Client) addRule(ctx context.Context, as catalogue.Tokens, of did, r newRule) (string, error) {
	r.DIDs = []did{of}
	var made []string
	if err := c.ask(ctx, as, post("rules/", r), &made); err != nil {
		return "", err
	}
	if len(made) != 1 || made[0] == "" {
		return "", fmt.Errorf("%s doesn't say which rule it has made for %s", c.api.Title(), of)
	}
	return made[0], nil
}

func rulePath(id string) string { return "rules/" + url.PathEscape(id) }

// extend has a rule end in so many seconds.
func (c *Client) extend(ctx context.Context, as catalogue.Tokens, id string, seconds int64) error {
	body := map[string]any{"options": map[string]int64{"lifetime": seconds}}
	return c.ask(ctx, as, service.Request{Method: http.MethodPut, Path: rulePath(id), Body: body}, nil)
}

// account is the one to which rules belong.
func (c *Client) account(ctx context.Context, as catalogue.Tokens) (string, error) {
	if c.Account != "" {
		return c.Account, nil
	}
	err := c.ask(ctx, as, get("accounts/whoami"), nil)
	refusal := service.Refused(err)
	if err != nil && refusal.Status != http.StatusSeeOther {
		return "", err
	}
	// It redirects to the account's description, by a URL that may be relative.
	if at, err := url.Parse(refusal.Location); err == nil && at.Path != "" && !strings.HasSuffix(at.Path, "/") {
		return path.Base(at.Path), nil
	}
	return "", errors.New(c.api.Title() + " doesn't say which account is yours")
}
