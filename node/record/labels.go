package record

import (
	"cmp"
	"context"

	"starling/accounting"
	"starling/accounting/ledger"
	"starling/api/feature"
	"starling/api/wire"
	"starling/node/audit"
	"starling/node/engine"
	"starling/node/problem"
)

// enrolmentsFor returns the orders that give a table's owners its labels, where those differ from the record's. An empty
// label changes nothing, and users get none.
func (svc *Service) enrolmentsFor(view accounting.View, table accounting.AllocateTable, labels []wire.RowLabel) (orders []accounting.EnrolOwner, err error) {
	if len(labels) == 0 {
		return nil, nil
	}
	if err := svc.Require(feature.Investigators, "labels from a table"); err != nil {
		return nil, err
	}
	given := map[accounting.Owner]wire.RowLabel{}
	var firstRows []int
	for _, l := range labels {
		if l.Row < 0 || l.Row >= len(table.Rows) {
			return nil, &problem.Problem{Code: problem.CodeInvalid, Field: "/labels", Detail: "a label names a row that the table doesn't have"}
		}
		owner := table.Rows[l.Row].Owner
		if owner.Kind == accounting.KindUser { // the title of her project isn't her name
			continue
		}
		earlier, isRepeated := given[owner]
		l.Title, l.Investigator = cmp.Or(l.Title, earlier.Title), cmp.Or(l.Investigator, earlier.Investigator)
		if l.Title != cmp.Or(earlier.Title, l.Title) || l.Investigator != cmp.Or(earlier.Investigator, l.Investigator) {
			return nil, atRow(l.Row, accounting.Invalid(owner.String(), "an earlier row gives it another label"))
		}
		if !isRepeated {
			firstRows = append(firstRows, l.Row)
		}
		given[owner] = l
	}
	for _, row := range firstRows {
		owner := table.Rows[row].Owner
		known, _ := ledger.FindOwner(view, owner) // zero for a new one
		order := accounting.EnrolOwner{Owner: owner, Name: cmp.Or(given[owner].Title, known.Name), Parent: known.Parent, By: table.By, Time: table.Time}
		if investigator := given[owner].Investigator; investigator != "" && investigator != known.Investigator {
			order.Investigator = &investigator
		}
		if err := order.Validate(); err != nil {
			return nil, atRow(row, err)
		}
		if order.Name != known.Name || order.Investigator != nil {
			orders = append(orders, order)
		}
	}
	return orders, nil
}

// enrolAll records orders that move no owner, and that any grantor may therefore give.
func (svc *Service) enrolAll(ctx context.Context, did audit.Event, orders []accounting.EnrolOwner) error {
	last := len(orders) - 1
	if err := svc.Engine.Do(ctx, func(tx *engine.Tx) error {
		for _, order := range orders[:last] {
			tx.Record(order)
		}
		return nil
	}); err != nil {
		return err
	}
	did.Action = audit.ActionEnrol
	return svc.record(ctx, did, orders[last], repeatTheTable) // it waits for the others too
}
