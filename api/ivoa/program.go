package ivoa

import (
	"errors"
	"fmt"
	"strings"
)

// Brokers and executors share these checks of arguments and environment, so that a bad request is
// refused when it is submitted, and not when its program should start.

const (
	// MaxArgumentBytes is the longest argument or variable that the kernel takes, in bytes.
	MaxArgumentBytes = 128<<10 - 1
	// MaxCommandBytes is how long all of them may be together. The kernel takes 2 MiB; executors
	// add variables of their own, and what confines the program.
	MaxCommandBytes = 1 << 20
	// MaxArguments is how many there may be: as many as the lists of a request have entries.
	MaxArguments = 10_000
)

// CheckArgument says what is wrong with an argument; nil: nothing.
func CheckArgument(text string) error {
	switch {
	case strings.ContainsRune(text, 0):
		return errors.New("a NUL character can't be handed to a program")
	case len(text) > MaxArgumentBytes:
		return fmt.Errorf("%d bytes are too long: programs take at most %d at a time; put long text into a file", len(text), MaxArgumentBytes)
	}
	return nil
}

// CheckVariable says what is wrong with a variable of an environment; nil: nothing. Its name
// may have dots and more, as Docker's.
func CheckVariable(name, value string) error {
	if name == "" || strings.ContainsAny(name, "=\x00") {
		return fmt.Errorf("%.40q is no name for an environment variable", name)
	}
	return CheckArgument(name + "=" + value)
}
