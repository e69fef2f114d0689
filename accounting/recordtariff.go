package accounting

import "encoding/json/jsontext"

// RecordTariff keeps a site's prices, so that a correction is priced as the attempt was, whatever the site charges by then.
type RecordTariff struct {
	Node NodeName   `json:"node"`
	Hash TariffHash `json:"hash"`
	// Source is what costs.Parse reads. The record doesn't.
	Source jsontext.Value `json:"source"`
}

// MaxTariffBytes bounds a tariff's source.
const MaxTariffBytes = 192 << 10

func (RecordTariff) commandType() string { return "record-tariff" }

// If an older node joins just when a tariff is sent, the tariff is dropped rather than hold up the outbox.
func (RecordTariff) without(int) Command { return noEffect() }

// Validate is described at Command.
func (c RecordTariff) Validate() error {
	subject := "tariff " + Clip(string(c.Hash))
	return firstOf(
		validateName(subject, "node", string(c.Node), maxShort),
		validateName(subject, "hash", string(c.Hash), maxShort),
		check(len(c.Source) <= MaxTariffBytes && c.Source.IsValid(), subject, "it is too large, or no JSON"),
	)
}
