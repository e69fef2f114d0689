package client

import (
	"context"
	"net/url"

	"starling/accounting"
)

// Decision says whether an order that takes two sites is in effect.
type Decision struct {
	accounting.Motion
	InEffect bool     `json:"inEffect"`
	Messages []string `json:"messages,omitempty"`
}

// Approve gives the approval of the node's site to a motion.
func (c *Client) Approve(ctx context.Context, motion accounting.Motion, reason string) (*Decision, error) {
	decision := new(Decision)
	return decision, c.order(ctx, "/federation/approvals", struct {
		accounting.Motion
		Reason string `json:"reason,omitempty"`
	}{motion, reason}, "", decision)
}

// Rules reads the exchange rates, the grantors, and what waits for a second site.
func (c *Client) Rules(ctx context.Context) (*accounting.Rules, error) {
	rules := new(accounting.Rules)
	return rules, c.getJSON(ctx, "/federation/rules", c.asWanted(nil), rules)
}

// Charges sums what was charged by month, site and proposal. The query may have owner, since, until and by.
func (c *Client) Charges(ctx context.Context, query url.Values) (*accounting.Use, error) {
	list := new(accounting.Use)
	return list, c.getJSON(ctx, "/charges", c.asWanted(query), list)
}

// Dispute objects to an attempt's charge.
func (c *Client) Dispute(ctx context.Context, ref, reason string) (*accounting.Dispute, error) {
	return c.remark(ctx, ref, "/dispute", reason)
}

// AnswerDispute closes a dispute.
func (c *Client) AnswerDispute(ctx context.Context, ref, answer string) (*accounting.Dispute, error) {
	return c.remark(ctx, ref, "/dispute/answer", answer)
}

func (c *Client) remark(ctx context.Context, ref, path, reason string) (*accounting.Dispute, error) {
	dispute := new(accounting.Dispute)
	return dispute, c.order(ctx, "/history/"+url.PathEscape(ref)+path, map[string]string{"reason": reason}, "", dispute)
}

// DisputeList is a page of disputes.
type DisputeList struct {
	Disputes []accounting.Dispute `json:"disputes"`
	Next     string               `json:"next,omitempty"`
}

// Disputes lists all open disputes, and the answered ones if asked to.
func (c *Client) Disputes(ctx context.Context, answered bool) (*DisputeList, error) {
	query := url.Values{}
	if answered {
		query.Set("answered", "true")
	}
	list := new(DisputeList)
	_, err := pages(ctx, c, "/disputes", query, true, func(page *DisputeList) string {
		list.Disputes = append(list.Disputes, page.Disputes...)
		return page.Next
	})
	return list, err
}
