package certificate

import (
	"crypto/x509"
	"slices"
)

// A Bundle is the CAs that a node trusts. There are two while a federation changes its CA.
type Bundle []*x509.Certificate

// ReadBundle reads the certificates of a PEM file.
func ReadBundle(path string) (Bundle, error) { return readCertificates(path) }

// PEM is the bundle as a file has it.
func (b Bundle) PEM() (text string) {
	for _, c := range b {
		text += string(encodeCertificate(c))
	}
	return text
}

// Trusts reports whether the certificates of a CA are good at the node.
func (b Bundle) Trusts(a *Authority) bool {
	return slices.ContainsFunc(b, a.certificate.Equal) || b.IssuerOf(a.certificate) != nil
}

// IssuerOf returns the CA that has signed a certificate, in DER; nil if none has.
func (b Bundle) IssuerOf(c *x509.Certificate) []byte {
	for _, ca := range b {
		if c.CheckSignatureFrom(ca) == nil {
			return ca.Raw
		}
	}
	return nil
}
