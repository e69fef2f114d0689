package retention

import (
	"crypto"
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/pem"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"time"

	"starling/federation/certificate"
	"starling/node/data/atomicfile"
)

// A key signs archives.
type key struct {
	signer      crypto.Signer
	certificate []byte // DER
	issuer      []byte // DER
	authorities string // PEM; empty for a key that no CA has issued
}

// ownKeyFile is beside the directory of archives, so that it isn't handed out with them.
const ownKeyFile = "archive.key"

// signingKey is the node's key in its federation, as the files have it now. A node without one makes its own, once.
func (svc *Service) signingKey() (key, error) {
	files := svc.Archive.Keys
	var authorities certificate.Bundle
	var err error
	if files.Key != "" {
		authorities, err = certificate.ReadBundle(files.CA)
	} else {
		files.Key = filepath.Join(filepath.Dir(svc.Archive.Dir), ownKeyFile)
		files.Certificate = files.Key
		if _, err = os.Stat(files.Key); errors.Is(err, fs.ErrNotExist) {
			err = makeKey(files.Key, string(svc.Name), svc.Now().Time())
		}
	}
	if err != nil {
		return key{}, fmt.Errorf("load the key that signs archives: %w", err)
	}
	pair, err := tls.LoadX509KeyPair(files.Certificate, files.Key)
	if err != nil {
		return key{}, fmt.Errorf("load the key that signs archives from %s: %w", files.Key, err)
	}
	return key{
		signer: pair.PrivateKey.(crypto.Signer), certificate: pair.Certificate[0], issuer: authorities.IssuerOf(pair.Leaf), authorities: authorities.PEM(),
	}, nil
}

// makeKey writes a key and its self-signed certificate to one file.
func makeKey(path, node string, now time.Time) error {
	secret, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	if err != nil {
		return err
	}
	template := &x509.Certificate{
		Subject: pkix.Name{CommonName: node}, DNSNames: []string{certificate.HostOf(node)},
		NotBefore: now, NotAfter: now.AddDate(100, 0, 0), KeyUsage: x509.KeyUsageDigitalSignature,
	}
	public, err := x509.CreateCertificate(rand.Reader, template, template, secret.Public(), secret)
	if err != nil {
		return err
	}
	private, err := x509.MarshalPKCS8PrivateKey(secret)
	if err != nil {
		return err
	}
	text := pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: public})
	return atomicfile.Write(path, append(text, pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: private})...), 0o600)
}
