package client

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"net/url"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"starling/api/ivoa"
)

// A site may withhold a role from a caller who asks through another node. It then names its own node (askAt), and the
// client asks there, with the login that the user has for it.

// nodeURL matches what may be printed for a user to paste into a shell. Its group is the path.
var nodeURL = regexp.MustCompile(`^https?://[\w.:\[\]-]{1,260}(/[\w./~-]{0,200})?$`)

// at returns a client of a node that a site has named, or else advice for the user. It sends no token but that node's own.
func (c *Client) at(node string) (there *Client, advice string) {
	parts := nodeURL.FindStringSubmatch(node)
	switch {
	case parts == nil:
		return nil, ""
	case c.LoginAt == nil || parts[1] != "": // a login is for an origin, and a path could lead to another service there
		return nil, " — use --node " + node + ", with a token for that node"
	}
	there = c.OwnNode()
	if there.Base, there.Token, there.LoginAt = node, c.LoginAt(node), nil; there.Token == nil {
		return nil, " — log in there with `starling login --node " + node + "`, and repeat the command"
	}
	return there, ""
}

// decider returns the client with which to repeat a refused call; nil if there is none.
func (c *Client) decider(what call, p *Problem) (there *Client) {
	if what.namesItsObject() && what.stream == nil && what.node == "" {
		there, p.advice = c.at(p.AskAt)
	}
	return there
}

// namesItsObject reports whether a call is about the same thing at every node. No other is repeated: a node that lies
// could turn its own drain into another site's.
func (what call) namesItsObject() bool {
	switch first, rest, _ := strings.Cut(strings.TrimPrefix(what.path, "/"), "/"); first {
	case "sessions", "offersets", "history", "executors":
		return rest != ""
	case "allocations", "owners":
		return true
	}
	return false
}

// complete adds to a page of sessions those that sites have withheld, and drops the warnings about them.
func (c *Client) complete(ctx context.Context, page *ivoa.SessionList, query url.Values) {
	here := maps.Clone(query)
	here.Set("here", "true")
	var left []ivoa.Message
	for _, m := range page.Messages {
		there, advice := c.at(m.Values["askAt"])
		if there != nil {
			var more ivoa.SessionList
			err := there.get(ctx, "/sessions", here, &more)
			if err == nil {
				merge(page, &more, query)
				continue
			}
			advice = fmt.Sprintf(" — that failed: %v", err)
		}
		m.Text += advice
		left = append(left, m)
	}
	page.Messages = left
}

// merge adds one site's page to a page of the same query. Lists are ordered by UUID, and a UUID is a cursor at every
// node, so the result ends where the first of the two does.
func merge(page, more *ivoa.SessionList, query url.Values) {
	end := max(cursorOf(page.Next), cursorOf(more.Next))
	all := slices.DeleteFunc(slices.Concat(page.Sessions, more.Sessions), func(s *ivoa.Session) bool { return s == nil || s.UUID() < end })
	slices.SortStableFunc(all, func(a, b *ivoa.Session) int { return cmp.Compare(b.UUID(), a.UUID()) })
	all = slices.CompactFunc(all, func(a, b *ivoa.Session) bool { return a.UUID() == b.UUID() })
	if limit, _ := strconv.Atoi(query.Get("limit")); limit > 0 && len(all) > limit {
		all, end = all[:limit], all[limit-1].UUID()
	}
	page.Sessions = append(page.Sessions[:0], all...)
	if end != "" {
		next := maps.Clone(query)
		next.Set("cursor", end)
		page.Next = "/sessions?" + next.Encode()
	}
}

func cursorOf(next string) string {
	_, query, _ := strings.Cut(next, "?")
	values, _ := url.ParseQuery(query) // what can't be read has no cursor
	return values.Get("cursor")
}
