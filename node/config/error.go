package config

import (
	"errors"
	"fmt"
	"slices"
	"strings"
)

// ByDefault is the source of values that nobody has set.
const ByDefault = "default"

// Error is one thing that is wrong with the configuration.
type Error struct {
	// Source is where it stands: "starling.yaml:12", "STARLING_HTTP" or "--http".
	Source string
	// Key is the key at fault: "offers.holdTime". Empty: the whole document.
	Key string
	// Problem says what is wrong and what would be right.
	Problem string
}

// Error returns "source: key: problem". What stands nowhere has no source.
func (e *Error) Error() string {
	source := e.Source
	if source == ByDefault {
		source = ""
	}
	return strings.Join(slices.DeleteFunc([]string{source, e.Key, e.Problem}, isEmpty), ": ")
}

func isEmpty(s string) bool { return s == "" }

// Problems gathers errors, so that they are reported together.
type Problems []error

// Add adds one.
func (p *Problems) Add(source, key, format string, args ...any) {
	*p = append(*p, &Error{Source: source, Key: key, Problem: fmt.Sprintf(format, args...)})
}

// Err joins what was gathered, one error a line, in the order in which it was
// found; nil where there is nothing.
func (p Problems) Err() error { return errors.Join(p...) }
