package ledger

import "starling/accounting"

func applyRevokeCertificate(c accounting.RevokeCertificate, s *state) (accounting.Result, error) {
	k := revocationKey(c.Fingerprint)
	if s.has(k) {
		return accounting.Result{Duplicate: true}, nil
	}
	return accounting.Result{}, s.putJSON(k, c)
}

func revocationKey(f accounting.Fingerprint) []byte { return nameKey(tagRevocation, string(f)) }

// Revocations are all certificates that were revoked, by fingerprint. Nodes enforce
// them; who else may see them is for the API to say.
func Revocations(view accounting.View) (list []accounting.RevokeCertificate, err error) {
	for _, row := range view.Scan(accounting.Prefix([]byte{tagRevocation})) {
		var r accounting.RevokeCertificate
		if _, err := readRow(row, &r); err != nil {
			return nil, err
		}
		list = append(list, r)
	}
	return list, nil
}

// RevokedFingerprints lists the same in order, and decodes nothing.
func RevokedFingerprints(view accounting.View) (list []string) {
	for k := range view.Scan(accounting.Prefix([]byte{tagRevocation})) {
		list = append(list, string(k[1:len(k)-1]))
	}
	return list
}
