package issuer

import (
	"fmt"
	"os"
	"strings"
)

// minSecret is how short a client's secret may be, in bytes: what can be guessed is none.
const minSecret = 16

// ReadSecret reads a client's secret from a file that nobody else can read.
func ReadSecret(path string) (string, error) {
	text, err := readPrivate(path)
	if err != nil {
		return "", fmt.Errorf("read a client's secret: %w", err)
	}
	secret := strings.TrimSpace(string(text))
	if len(secret) < minSecret {
		return "", fmt.Errorf("the client's secret in %s has %d bytes; want at least %d", path, len(secret), minSecret)
	}
	return secret, nil
}

// readPrivate reads a file that nobody else can read.
func readPrivate(path string) ([]byte, error) {
	info, err := os.Stat(path)
	if err != nil {
		return nil, err
	}
	if info.Mode().Perm()&0o077 != 0 {
		return nil, fmt.Errorf("%s can be read by others (mode %04o): chmod 600 %s", path, info.Mode().Perm(), path)
	}
	return os.ReadFile(path)
}
