package store

import "starling/accounting"

func tariffKey(hash accounting.TariffHash) []byte { return []byte("tariff/" + hash) }

// PutTariff stores the source of a tariff that jobs were accepted under.
func (tx *Tx) PutTariff(hash accounting.TariffHash, source []byte) error {
	return tx.put(bucketMeta, tariffKey(hash), source)
}

// Tariff returns the source of a tariff, or nil.
func (tx *Tx) Tariff(hash accounting.TariffHash) (source []byte, err error) {
	_, err = tx.get(bucketMeta, tariffKey(hash), &source)
	return source, err
}
