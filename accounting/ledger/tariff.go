package ledger

import (
	"bytes"

	"starling/accounting"
)

func tariffKey(node accounting.NodeName, hash accounting.TariffHash) []byte {
	return nameKey(tagTariff, string(node), string(hash))
}

func applyRecordTariff(c accounting.RecordTariff, s *state) (accounting.Result, error) {
	k := tariffKey(c.Node, c.Hash)
	if s.has(k) {
		return accounting.Result{Duplicate: true}, nil
	}
	s.put(k, c.Source)
	return accounting.Result{}, nil
}

// TariffSource returns a tariff that a node has charged by, or nil if it isn't on record.
func TariffSource(view accounting.View, node accounting.NodeName, hash accounting.TariffHash) []byte {
	return bytes.Clone(view.Get(tariffKey(node, hash)))
}
