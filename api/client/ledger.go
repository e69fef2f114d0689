package client

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"io"
	"net/http"
	"net/url"
	"strconv"
	"strings"
	"time"

	"starling/accounting"
	"starling/api/wire"
)

// Budget is what an owner was allocated, and what is left of it.
type Budget struct {
	accounting.BudgetID
	OwnerName    string             `json:"ownerName,omitempty"`
	Investigator string             `json:"investigator,omitempty"`
	Unseen       bool               `json:"unseen,omitzero"`
	Limit        accounting.Limit   `json:"limit,omitempty"`
	State        accounting.State   `json:"state,omitempty"`
	Start        accounting.Instant `json:"start,omitzero"`
	End          accounting.Instant `json:"end,omitzero"`
	Allocated    accounting.Decimal `json:"allocated"`
	Charged      accounting.Decimal `json:"charged"`
	Held         accounting.Decimal `json:"held"`
	Entrusted    accounting.Decimal `json:"entrusted"`
	Left         accounting.Decimal `json:"left,omitempty"`
	Overrun      accounting.Decimal `json:"overrun,omitempty"`
	Pending      bool               `json:"pending,omitzero"`

	Overdrafts []accounting.Overdraft `json:"overdrafts,omitempty"`
	Use        *accounting.BudgetUse  `json:"use,omitempty"`
}

// BudgetList is a page of budgets.
type BudgetList struct {
	// Answer says what is left, and what to do. Older nodes send none.
	Answer  string   `json:"answer,omitempty"`
	Budgets []Budget `json:"budgets"`
	// Members are the limits within proposals that the caller may see.
	Members []Budget `json:"members,omitempty"`
	Next    string   `json:"next,omitempty"`
}

// Budgets lists where owners stand whom anything was allocated to, one page of
// them or all. Of the filter, side is not used.
func (c *Client) Budgets(ctx context.Context, filter AccountFilter, all bool) (*BudgetList, error) {
	query := limited(filter.Limit)
	query.Set("limited", "true")
	setUnlessEmpty(query, "owner", filter.Owner)
	setUnlessEmpty(query, "period", filter.Period)
	setUnlessEmpty(query, "resource", filter.Resource)
	if filter.BySite {
		query.Set("by", "site")
	}
	if filter.Overlapping && filter.Period != "" {
		query.Set("overlapping", "true")
	}
	list := new(BudgetList)
	next, err := pages(ctx, c, "/budgets", query, all, func(page *BudgetList) string {
		list.Answer = cmp.Or(list.Answer, page.Answer)
		list.Budgets, list.Members = append(list.Budgets, page.Budgets...), append(list.Members, page.Members...)
		return page.Next
	})
	if filter.Overlapping && RefusesParameter(err, "overlapping") {
		filter.Overlapping = false
		return c.Budgets(ctx, filter, all)
	}
	list.Next = next
	return list, err
}

// ProposalBudgets lists all budgets of a proposal and of its members, also those without a limit.
func (c *Client) ProposalBudgets(ctx context.Context, proposal string) (*BudgetList, error) {
	list := new(BudgetList)
	query := limited(accounting.MaxLimit)
	query.Set("owner", accounting.Proposal(accounting.OwnerID(proposal)).String())
	return list, c.getJSON(ctx, "/budgets", query, list)
}

// Contains reports whether a budget has a limit at a time.
func (b Budget) Contains(at time.Time) bool {
	return b.Limit != accounting.Unlimited && b.Start <= accounting.At(at) && accounting.At(at) < b.End
}

// Available is what jobs can still spend, in the budget's UnitName. What sites have set aside for the next jobs is part of it.
func (b Budget) Available() float64 {
	if b.State == accounting.Withdrawn {
		return 0
	}
	return b.Value(b.Left) + b.Value(b.Entrusted)
}

// PartUsed is accounting.PartUsed for the budget.
func (b Budget) PartUsed() (part float64, has bool) {
	return accounting.PartUsed(b.Value(b.Charged), b.Value(b.Allocated), b.State)
}

// Statement is an accounting.Statement as it is read.
type Statement struct {
	accounting.Statement
	Budgets []Budget `json:"budgets,omitempty"`
}

// Statement returns what an owner was estimated, used and was charged in a
// period, with one page of the sessions or all. Empty values mean the caller,
// and now.
func (c *Client) Statement(ctx context.Context, owner, period string, all bool) (*Statement, error) {
	var statement *Statement
	next, err := pages(ctx, c, "/statements", ofWhom(owner, period), all, func(page *Statement) string {
		if statement == nil {
			statement = page
			return string(page.Next)
		}
		statement.Sessions = append(statement.Sessions, page.Sessions...)
		return string(page.Next)
	})
	if err != nil {
		return nil, err
	}
	statement.Next = accounting.Cursor(next)
	return statement, nil
}

// EachCharged visits the jobs of a statement, each with the array or workflow that it is a part of.
func (c *Client) EachCharged(ctx context.Context, owner accounting.Owner, period accounting.Period, visit func(accounting.SessionStatement)) error {
	query := ofWhom(owner.String(), string(period))
	query.Set("parents", "true")
	query.Set("limit", strconv.Itoa(accounting.MaxLimit))
	_, err := pages(ctx, c, "/statements", query, true, func(page *Statement) string {
		for _, job := range page.Sessions {
			visit(job)
		}
		return string(page.Next)
	})
	return err
}

// StatementCSV writes a whole statement as CSV.
func (c *Client) StatementCSV(ctx context.Context, owner, period string, to io.Writer) error {
	path, query := "/statements", c.asWanted(ofWhom(owner, period))
	for {
		got, err := c.do(ctx, call{method: http.MethodGet, path: path, query: query, header: http.Header{"Accept": {"text/csv"}}})
		if err != nil {
			return err
		}
		if _, err := to.Write(got.body); err != nil {
			return err
		}
		next, more := strings.CutSuffix(got.header.Get("Link"), `>; rel="next"`)
		if !more {
			return nil
		}
		if path, query, err = c.following(strings.TrimPrefix(next, "<")); err != nil {
			return err
		}
	}
}

func ofWhom(owner, period string) url.Values {
	query := url.Values{}
	setUnlessEmpty(query, "owner", owner)
	setUnlessEmpty(query, "period", period)
	return query
}

// AllocationAnswer is an allocation as it was made, and where its budget stands.
type AllocationAnswer struct {
	accounting.Allocate
	Budget      Budget                `json:"budget"`
	Unconfirmed []accounting.NodeName `json:"unconfirmed,omitempty"`
	Messages    []string              `json:"messages,omitempty"`
	Duplicate   bool                  `json:"duplicate,omitempty"`
}

// Allocate grants, raises or lowers what an owner may be charged. With a key it
// may be repeated.
func (c *Client) Allocate(ctx context.Context, order map[string]any, key string) (*AllocationAnswer, error) {
	answer := new(AllocationAnswer)
	return answer, c.order(ctx, "/allocations", order, key, answer)
}

// AllocateTable sets many allocations to their totals: all of them, or none.
func (c *Client) AllocateTable(ctx context.Context, table map[string]any) (*wire.AllocationChanges, error) {
	answer := new(wire.AllocationChanges)
	err := c.order(ctx, "/allocations/table", table, "", answer)
	if hasStatus(err, http.StatusNotFound) {
		return nil, errors.New("the node's release is too old for a table of allocations")
	}
	return answer, err
}

// Enrol gives an owner a name and a place in the tree.
func (c *Client) Enrol(ctx context.Context, order wire.Enrolment) (*accounting.OwnerRecord, error) {
	answer := new(accounting.OwnerRecord)
	return answer, c.order(ctx, "/owners", order, "", answer)
}

// Adjusted is a history entry with what was corrected or given back.
type Adjusted struct {
	accounting.HistoryEntry
	Duplicate bool `json:"duplicate,omitempty"`
}

// Adjust orders a correction, a refund or a discount of an attempt: what is the
// end of its path.
func (c *Client) Adjust(ctx context.Context, ref, what string, order map[string]any, key string) (*Adjusted, error) {
	answer := new(Adjusted)
	return answer, c.order(ctx, "/history/"+url.PathEscape(ref)+"/"+what, order, key, answer)
}

// order posts an order and reads the answer.
func (c *Client) order(ctx context.Context, path string, order any, key string, into any) error {
	body, err := json.Marshal(order)
	if err != nil {
		return err
	}
	header := http.Header{}
	if key != "" {
		header.Set("Idempotency-Key", key)
	}
	return c.read(ctx, call{method: http.MethodPost, path: path, media: "application/json", body: body, header: header}, into)
}
