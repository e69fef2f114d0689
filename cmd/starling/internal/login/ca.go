package login

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"strings"

	"starling/node/data/atomicfile"
)

// caPath is a file of its own, since the Python package and older releases rewrite a login's file without unknown fields.
func (s Store) caPath(origin string) string {
	return strings.TrimSuffix(s.path(origin), ".json") + ".pem"
}

// CA returns the file with the certificates that were trusted at the login for a node; "" if there is none.
func (s Store) CA(origin string) string {
	if _, err := os.Stat(s.caPath(origin)); err != nil {
		return ""
	}
	return s.caPath(origin)
}

// KeepCA stores a copy of the certificates, in PEM: the user's file may be a download that she deletes.
func (s Store) KeepCA(origin string, certificates []byte) error {
	err := os.MkdirAll(s.Dir, 0o700)
	if err == nil {
		err = atomicfile.Write(s.caPath(origin), certificates, 0o600)
	}
	if err != nil {
		return fmt.Errorf("keep the CA's certificate: %w", err)
	}
	return nil
}

// ForgetCA removes what KeepCA has stored, if anything.
func (s Store) ForgetCA(origin string) error {
	if err := os.Remove(s.caPath(origin)); err != nil && !errors.Is(err, fs.ErrNotExist) {
		return fmt.Errorf("forget the CA's certificate: %w", err)
	}
	return nil
}
