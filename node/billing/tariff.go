package billing

import (
	"context"

	"starling/accounting"
	"starling/accounting/costs"
	"starling/accounting/ledger"
	"starling/api/feature"
	"starling/node/engine"
	"starling/node/problem"
)

// recordTariff puts the present tariff on record, once in a run of the node, so that corrections can be priced by it.
func (svc *Service) recordTariff(tx *engine.Tx) {
	models, has := svc.Costs().(*costs.Models)
	if !has || svc.state(tx).tariff == models.Hash() || !svc.Enabled(feature.SiteAccounts) {
		return
	}
	svc.state(tx).tariff = models.Hash()
	source, err := models.Source()
	c := accounting.RecordTariff{Node: accounting.NodeName(svc.Name), Hash: models.Hash(), Source: source}
	if err == nil {
		err = c.Validate()
	}
	if err != nil {
		svc.Log.Error("the tariff can't be recorded, so attempts can't be corrected by it once it has changed", "error", err)
		return
	}
	tx.Record(c)
}

// Tariff returns a tariff that a site has charged by.
func (svc *Service) Tariff(ctx context.Context, node accounting.NodeName, hash accounting.TariffHash) (accounting.CostModel, error) {
	present := svc.Costs()
	if hash == present.Hash() {
		return present, nil
	}
	if accounting.IsBroker(string(hash)) {
		return nil, &problem.Problem{Code: problem.CodeConflict, Field: "/tariff", Detail: "another broker ran the attempt, and its quote can't be applied to different usage: refund the difference instead"}
	}
	var source []byte
	if err := svc.Record.View(ctx, func(view accounting.View) error {
		source = ledger.TariffSource(view, node, hash)
		return nil
	}); err != nil {
		return nil, err
	}
	if source == nil {
		return nil, &problem.Problem{Code: problem.CodeConflict, Field: "/tariff", Detail: "tariff " + accounting.Clip(string(hash)) + " of " + string(node) +
			" is not on record: older releases kept none. Refund the difference, or price the attempt by today's tariff of " +
			string(svc.Name) + " with --tariff " + string(present.Hash())}
	}
	return costs.Parse(source)
}
