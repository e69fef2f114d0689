package setup

import (
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/pem"
	"errors"
	"fmt"
	"math/big"
	"net"
	"os"
	"os/user"
	"path/filepath"
	"strconv"
	"time"

	"starling/federation/certificate"
)

// Where the units look for what a site is.
const (
	usualDir     = "/etc/starling"
	usualData    = "/var/lib/starling"
	siteFile     = "site.yaml"
	authorityDir = "ca"
)

// The users of the units.
const (
	nodeUser     = "starling"
	executorUser = "starling-executor"
)

// file is one that is written, and whose it is then; root's where owner is empty.
type file struct {
	certificate.File
	owner string
}

// write writes all files or none. Where root makes them for the units, they belong to these' users.
func write(dir string, files []file) error {
	owners := map[string][2]int{}
	for _, f := range files {
		if f.owner == "" || dir != usualDir || os.Geteuid() != 0 {
			continue
		}
		found, err := user.Lookup(f.owner)
		if err != nil {
			return fmt.Errorf("there is no user %s, whom the units need: `systemd-sysusers` makes it", f.owner)
		}
		uid, _ := strconv.Atoi(found.Uid)
		gid, _ := strconv.Atoi(found.Gid)
		owners[f.owner] = [2]int{uid, gid}
	}
	_, absent := os.Stat(dir)
	if err := os.MkdirAll(dir, 0o755); err != nil {
		return err
	}
	var list []certificate.File
	for _, f := range files {
		if err := os.MkdirAll(filepath.Dir(f.Path), 0o700); err != nil {
			return err
		}
		list = append(list, f.File)
	}
	if err := certificate.WriteNew(list...); err != nil {
		return err
	}
	// The node and the executor run as other users, whom a strict umask would lock out.
	var errs []error
	if absent != nil {
		errs = append(errs, os.Chmod(dir, 0o755))
	}
	for _, f := range files {
		if !f.Secret {
			errs = append(errs, os.Chmod(f.Path, 0o644))
		}
		if owner, known := owners[f.owner]; known {
			errs = append(errs, os.Chown(f.Path, owner[0], owner[1]))
		}
	}
	return errors.Join(errs...)
}

// selfSigned makes a certificate for clients, which believe it where they are told to (--ca).
func selfSigned(host string, now time.Time) (certificate.Pair, error) {
	secret, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	if err != nil {
		return certificate.Pair{}, err
	}
	serial, err := rand.Int(rand.Reader, new(big.Int).Lsh(big.NewInt(1), 120))
	if err != nil {
		return certificate.Pair{}, err
	}
	template := &x509.Certificate{
		SerialNumber: serial, Subject: pkix.Name{CommonName: host}, DNSNames: []string{host},
		NotBefore: now.Add(-time.Hour), NotAfter: now.Add(certificate.NodeLifetime),
		KeyUsage: x509.KeyUsageDigitalSignature, ExtKeyUsage: []x509.ExtKeyUsage{x509.ExtKeyUsageServerAuth},
	}
	if ip := net.ParseIP(host); ip != nil {
		template.DNSNames, template.IPAddresses = nil, []net.IP{ip}
	}
	der, err := x509.CreateCertificate(rand.Reader, template, template, secret.Public(), secret)
	if err != nil {
		return certificate.Pair{}, err
	}
	sealed, err := x509.MarshalPKCS8PrivateKey(secret)
	return certificate.Pair{
		Certificate: pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: der}),
		Key:         pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: sealed}),
	}, err
}
