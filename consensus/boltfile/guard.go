package boltfile

import (
	"errors"
	"fmt"
	"runtime/debug"
)

// Guard turns what a damaged file does to bbolt into an error: bbolt panics on
// pages that make no sense.
func Guard(do func() error) (err error) {
	defer func() {
		if cause := recover(); cause != nil {
			err = fmt.Errorf("%w: %v\n%s", ErrCorrupt, cause, debug.Stack())
		}
	}()
	return GuardFaults(do)
}

// GuardFaults does so for the fault that reading a file cut short is, and leaves
// other panics to who caused them.
func GuardFaults(do func() error) (err error) {
	defer debug.SetPanicOnFault(debug.SetPanicOnFault(true))
	defer func() {
		cause := recover()
		if cause == nil {
			return
		}
		if damage, ok := cause.(Damage); ok {
			err = damage.Err
			return
		}
		fault, ok := cause.(interface {
			error
			Addr() uintptr
		})
		if !ok {
			panic(cause)
		}
		err = fmt.Errorf("%w: %w", ErrCorrupt, fault)
	}()
	return do()
}

// Damage is what a reader of a file panics with that has no way to return an error. GuardFaults returns it.
type Damage struct{ Err error }

// ErrCorrupt: a file is damaged. It is never served.
var ErrCorrupt = errors.New("the store is corrupt")
