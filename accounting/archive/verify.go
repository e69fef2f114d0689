package archive

import (
	"crypto/sha256"
	"crypto/x509"
	"encoding/hex"
	"errors"
	"fmt"
	"io"
	"slices"

	"starling/accounting"
)

// A Verdict is what Verify has found in an archive that is intact.
type Verdict struct {
	Period  accounting.Period `json:"period"`
	Part    int               `json:"part"`
	Seal    accounting.Seal   `json:"seal"`
	Totals  []Total           `json:"totals"`
	Signers []Signer          `json:"signers"`
	// Unsigned are the sites that have totals in it and no signature.
	Unsigned []accounting.NodeName `json:"unsigned,omitempty"`
}

// A Signer is a site whose signature holds. Certificates are named by the SHA-256 of their DER.
type Signer struct {
	Site        accounting.NodeName `json:"site"`
	Time        accounting.Instant  `json:"time"`
	Certificate string              `json:"certificate"`
	Authority   string              `json:"authority,omitempty"` // empty: the site vouches for its key by itself
}

// Verify checks that a Parquet file holds what a manifest says, and that all its signatures hold. If the manifest has
// authorities, one of them must have issued each certificate. siteOf says whose a certificate is.
func Verify(m Manifest, file io.ReaderAt, size int64, siteOf func(*x509.Certificate) (string, error)) (Verdict, error) {
	v := Verdict{Period: m.Period, Part: m.Part, Seal: m.Seal}
	if len(m.Signatures) == 0 {
		return v, fmt.Errorf("%s: nobody has signed it", ManifestFile)
	}
	for _, s := range m.Signatures {
		signer, err := m.verify(s, siteOf)
		if err != nil {
			return v, fmt.Errorf("%s: the signature of %.64q: %w", ManifestFile, string(s.Node), err)
		}
		if v.signedBy(s.Node) {
			return v, fmt.Errorf("%s: it has two signatures of %s", ManifestFile, s.Node)
		}
		v.Signers = append(v.Signers, signer)
	}
	// The Parquet library isn't safe with damaged files, so it gets only bytes that a site has signed.
	bytes := sha256.New()
	if _, err := io.Copy(bytes, io.NewSectionReader(file, 0, size)); err != nil {
		return v, fmt.Errorf("%s: %w", AttemptsFile, err)
	}
	if sum := hex.EncodeToString(bytes.Sum(nil)); !slices.ContainsFunc(m.Signatures, func(s accounting.Signature) bool { return s.File == sum }) {
		return v, fmt.Errorf("%s is not what was signed: it is damaged or was rewritten, and no site has signed these bytes", AttemptsFile)
	}
	seal, totals, err := Read(file, size)
	if err != nil {
		return v, fmt.Errorf("%s: %w", AttemptsFile, err)
	}
	if seal != m.Seal {
		return v, fmt.Errorf("%s is not what was signed: it has %d attempts with the checksum %.16s, not %d with %.16s", AttemptsFile, seal.Attempts, seal.SHA256, m.Seal.Attempts, m.Seal.SHA256)
	}
	v.Totals = totals
	for _, t := range totals {
		if !v.signedBy(t.Site) && !slices.Contains(v.Unsigned, t.Site) {
			v.Unsigned = append(v.Unsigned, t.Site)
		}
	}
	return v, nil
}

func (v *Verdict) signedBy(site accounting.NodeName) bool {
	return slices.ContainsFunc(v.Signers, func(s Signer) bool { return s.Site == site })
}

func (m Manifest) verify(s accounting.Signature, siteOf func(*x509.Certificate) (string, error)) (Signer, error) {
	certificate, err := x509.ParseCertificate(s.Certificate)
	if err != nil {
		return Signer{}, fmt.Errorf("its certificate can't be read: %w", err)
	}
	if site, err := siteOf(certificate); err != nil || site != string(s.Node) {
		return Signer{}, errors.New("its certificate is not that site's")
	}
	if certificate.CheckSignature(algorithmOf(certificate), m.message(s), s.Value) != nil {
		return Signer{}, errors.New("it doesn't hold: the manifest was changed")
	}
	signer := Signer{Site: s.Node, Time: s.Time, Certificate: fingerprint(certificate)}
	if m.Authorities == "" {
		return signer, nil
	}
	roots := x509.NewCertPool()
	if !roots.AppendCertsFromPEM([]byte(m.Authorities)) {
		return Signer{}, errors.New("the CA's file has no certificate")
	}
	// An archive outlives certificates: they had to be valid when it was signed.
	chains, err := certificate.Verify(x509.VerifyOptions{Roots: roots, CurrentTime: s.Time.Time(), KeyUsages: []x509.ExtKeyUsage{x509.ExtKeyUsageAny}})
	if err != nil {
		return Signer{}, fmt.Errorf("the CA doesn't vouch for its certificate: %w", err)
	}
	signer.Authority = fingerprint(chains[0][len(chains[0])-1])
	return signer, nil
}

func fingerprint(c *x509.Certificate) string {
	sum := sha256.Sum256(c.Raw)
	return hex.EncodeToString(sum[:])
}
