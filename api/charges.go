package api

import (
	"cmp"
	"maps"
	"net/http"
	"slices"
	"strconv"

	"starling/accounting"
	"starling/api/internal/web"
)

// mostCounted bounds how many attempts are read for one answer: a second's work.
const mostCounted = 100_000

// charge is what all attempts of one month, site and proposal were charged.
type charge struct {
	chargeKey
	UserName string                `json:"userName,omitempty"`
	Attempts int                   `json:"attempts"`
	Charges  []accounting.Quantity `json:"charges,omitempty"`
}

type chargeKey struct {
	Month    string              `json:"month"` // in which they were despatched, in UTC: 2026-12
	Node     accounting.NodeName `json:"node,omitempty"`
	Proposal accounting.OwnerID  `json:"proposal,omitempty"` // "": users paid themselves
	// User is set in place of Node, where the sums are by user.
	User accounting.OwnerID `json:"user,omitempty"`
}

type chargeList struct {
	Charges []charge `json:"charges"`
}

// Charges answers GET /charges: what was charged in each month, to each proposal, and at each site or
// for each user, the newest month first.
func (s *recordHandlers) Charges(v *web.Context) error {
	if err := v.OnlyJSON(); err != nil {
		return err
	}
	q := v.Query("owner", "since", "until", "by", web.Consistency)
	filter := accounting.HistoryFilter{Owner: owner(q), Since: accounting.At(q.Instant("since")), Until: accounting.At(q.Instant("until"))}
	look, by := q.Look(), cmp.Or(q.Text("by"), "site")
	if by != "site" && by != "user" {
		q.Wrong("by", "want site or user")
	}
	if q.Err != nil {
		return q.Err
	}
	sums, read := map[chargeKey]*charge{}, 0
	for cursor, more := accounting.Cursor(""), true; more; more = cursor != "" {
		page, next, err := s.Broker.Paid(v.Request().Context(), v.Caller, look, filter, cursor, exportPage)
		if err != nil {
			return err
		}
		for i := range page {
			if err := add(sums, &page[i], by == "user"); err != nil {
				return err
			}
		}
		if read += len(page); read > mostCounted {
			return web.Invalid("since", "there are more than "+strconv.Itoa(mostCounted)+" attempts; name a shorter time, or an owner")
		}
		cursor = next
	}
	list := chargeList{Charges: []charge{}}
	for _, sum := range slices.SortedFunc(maps.Values(sums), func(a, b *charge) int {
		return cmp.Or(cmp.Compare(b.Month, a.Month), cmp.Compare(a.Node, b.Node), cmp.Compare(a.Proposal, b.Proposal), cmp.Compare(a.User, b.User))
	}) {
		list.Charges = append(list.Charges, *sum)
	}
	v.TellLook(look)
	return v.AnswerJSON(http.StatusOK, list)
}

// add counts an attempt.
func add(sums map[chargeKey]*charge, entry *accounting.HistoryEntry, byUser bool) error {
	key := chargeKey{Month: entry.Opened.String()[:len("2026-12")], Node: entry.Node, Proposal: entry.Owners.Proposal.ID}
	if byUser {
		key.Node, key.User = "", entry.Owners.User.ID
	}
	sum := sums[key]
	if sum == nil {
		sum = &charge{chargeKey: key}
		sums[key] = sum
	}
	sum.Attempts++
	if byUser {
		sum.UserName = cmp.Or(sum.UserName, entry.Owners.User.Name)
	}
	for _, billed := range entry.Billed() {
		at := slices.IndexFunc(sum.Charges, func(q accounting.Quantity) bool { return q.Name == billed.Name && q.Unit == billed.Unit })
		if at < 0 {
			sum.Charges = append(sum.Charges, billed)
			continue
		}
		total, err := sum.Charges[at].Amount.Add(billed.Amount)
		if err != nil {
			return err
		}
		sum.Charges[at].Amount = total
	}
	return nil
}
