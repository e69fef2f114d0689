package login

import (
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"starling/node/data/atomicfile"
)

// Default is the node of the latest login, and the alternates that it has named. The Python package shares its file.
type Default struct {
	Node       string   `json:"node"`
	Alternates []string `json:"alternates,omitempty"`
}

// NewDefault keeps the alternates that may get a token: those with TLS, or on this machine if the node is, too.
func NewDefault(node string, named []string) Default {
	return Default{node, slices.DeleteFunc(slices.Clone(named), func(other string) bool {
		return Secure(other) != nil || strings.HasPrefix(node, "https:") && !strings.HasPrefix(other, "https:")
	})}
}

func (s Store) defaultPath() string { return filepath.Join(filepath.Dir(s.Dir), "nodes.json") }

// Default returns the zero value if nobody has logged in.
func (s Store) Default() (d Default, err error) {
	text, err := os.ReadFile(s.defaultPath())
	if errors.Is(err, fs.ErrNotExist) {
		return d, nil
	}
	if err == nil {
		err = json.Unmarshal(text, &d)
	}
	if err != nil {
		return Default{}, fmt.Errorf("read %s: %w; log in again: starling login --node URL", s.defaultPath(), err)
	}
	return NewDefault(d.Node, d.Alternates), nil
}

// SetDefault replaces the default.
func (s Store) SetDefault(d Default) error {
	text, err := json.Marshal(d)
	if err != nil {
		return err
	}
	if err := os.MkdirAll(s.Dir, 0o700); err != nil {
		return err
	}
	return atomicfile.Write(s.defaultPath(), append(text, '\n'), 0o600)
}

// ForgetDefault removes the default, if it is the node of this origin.
func (s Store) ForgetDefault(origin string) error {
	d, _ := s.Default() // one that can't be read is no node's
	if its, _ := Origin(d.Node); its != origin {
		return nil
	}
	return os.Remove(s.defaultPath())
}
