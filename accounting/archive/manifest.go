package archive

import (
	"crypto"
	"crypto/ed25519"
	"crypto/x509"
	"encoding/json/jsontext"
	"encoding/json/v2"
	"encoding/pem"
	"fmt"
	"io"
	"strings"

	"starling/accounting"
)

// format is that of the manifests and Parquet files that this program writes.
const format = 1

// A Manifest says what an archive holds, and who vouches for that.
type Manifest struct {
	Format     int                    `json:"format"`
	Period     accounting.Period      `json:"period"`
	Part       int                    `json:"part"`
	Began      accounting.Instant     `json:"began"`
	Seal       accounting.Seal        `json:"seal"`
	Signatures []accounting.Signature `json:"signatures"`
	// Authorities are the certificates of the federation's CA, in PEM; empty where nodes sign with keys of their own.
	Authorities string `json:"authorities,omitempty"`
}

// NewManifest returns the manifest of a closing's archive.
func NewManifest(c accounting.Closing, authorities string) Manifest {
	return Manifest{Format: format, Period: c.Period, Part: c.Part, Began: c.Began, Seal: c.Seal, Signatures: c.Signatures, Authorities: authorities}
}

// SetSignatures also adds the CAs that the signatures name.
func (m *Manifest) SetSignatures(signatures []accounting.Signature) {
	m.Signatures = signatures
	for _, s := range signatures {
		authority := string(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: s.Authority}))
		if len(s.Authority) > 0 && m.Authorities != "" && !strings.Contains(m.Authorities, authority) {
			m.Authorities += authority
		}
	}
}

// Encode writes a manifest as its file has it.
func (m Manifest) Encode() ([]byte, error) {
	text, err := json.Marshal(m, jsontext.WithIndent("  "))
	return append(text, '\n'), err
}

// DecodeManifest reads a manifest's file.
func DecodeManifest(text []byte) (m Manifest, err error) {
	if err := json.Unmarshal(text, &m); err != nil {
		return m, fmt.Errorf("it is no manifest of an archive: %w", err)
	}
	if m.Format != format {
		return m, fmt.Errorf("its format is %d, and this program reads format %d", m.Format, format)
	}
	return m, m.Period.Validate()
}

// message is what a site signs. The first line keeps it apart from all else that the same key signs.
func (m Manifest) message(s accounting.Signature) []byte {
	return fmt.Appendf(nil, "starling archive %d\nperiod %s\npart %d\nbegan %s\nattempts %d\nsha256 %s\nsite %s\ntime %s\nfile %s\n",
		m.Format, m.Period, m.Part, m.Began, m.Seal.Attempts, m.Seal.SHA256, s.Node, s.Time, s.File)
}

// Sign completes a signature that lacks only its value. The key is that of its certificate.
func (m Manifest) Sign(random io.Reader, key crypto.Signer, s accounting.Signature) (_ accounting.Signature, err error) {
	hash := crypto.SHA256
	if _, is := key.Public().(ed25519.PublicKey); is {
		hash = 0
	}
	s.Value, err = crypto.SignMessage(key, random, m.message(s), hash)
	return s, err
}

// algorithmOf is how Sign signs with a certificate's key.
func algorithmOf(c *x509.Certificate) x509.SignatureAlgorithm {
	switch c.PublicKeyAlgorithm {
	case x509.Ed25519:
		return x509.PureEd25519
	case x509.RSA:
		return x509.SHA256WithRSA
	}
	return x509.ECDSAWithSHA256
}
