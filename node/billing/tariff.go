package billing

import (
	"context"
	"slices"

	"starling/accounting"
	"starling/accounting/costs"
	"starling/accounting/ledger"
	"starling/api/feature"
	"starling/node/engine"
	"starling/node/problem"
	"starling/node/store"
)

// KeepTariff stores the present tariff for an offer or a run of a series. The record won't do, since a node that is cut
// off accepts jobs too.
func (svc *Service) KeepTariff(tx *engine.Tx) {
	models, has := svc.Costs().(*costs.Models)
	if !has || svc.state(tx).storedTariff == models.Hash() {
		return
	}
	svc.state(tx).storedTariff = models.Hash()
	svc.tariffs.Store(models.Hash(), models)
	source, err := models.Source()
	if err != nil {
		svc.Log.Error("the tariff can't be stored, so a restart with another tariff would change the price of accepted jobs", "error", err)
		return
	}
	tx.Store(func(disk *store.Tx) error { return disk.PutTariff(models.Hash(), source) })
}

// TariffOf returns the tariff under which a job was offered, or else the present one.
func (svc *Service) TariffOf(s *store.Session) accounting.CostModel {
	return svc.StoredTariff(s.Tariff)
}

// StoredTariff returns one that this site has had, or for "" the present one.
func (svc *Service) StoredTariff(hash accounting.TariffHash) accounting.CostModel {
	present := svc.Costs()
	if hash == "" || hash == present.Hash() {
		return present
	}
	cached, found := svc.tariffs.Load(hash)
	if found {
		return cached.(accounting.CostModel)
	}
	var models *costs.Models
	err := svc.Store.View(func(disk *store.Tx) error {
		source, err := disk.Tariff(hash)
		if err == nil {
			models, err = costs.Parse(source)
		}
		return err
	})
	if err != nil {
		svc.Log.Error("a job's tariff can't be read, so the present tariff applies", "tariff", string(hash), "error", err)
		return present
	}
	svc.tariffs.Store(hash, models)
	return models
}

// recordTariff puts a job's tariff on record, once in a run of the node, so that corrections can be priced by it.
func (svc *Service) recordTariff(tx *engine.Tx, s *store.Session) {
	models, has := svc.TariffOf(s).(*costs.Models)
	if !has || slices.Contains(svc.state(tx).recordedTariffs, models.Hash()) || !svc.Enabled(feature.SiteAccounts) {
		return
	}
	svc.state(tx).recordedTariffs = append(svc.state(tx).recordedTariffs, models.Hash())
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
