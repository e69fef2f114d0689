package entries

import (
	"errors"
	"fmt"
)

var (
	// ErrClosed: the log was closed.
	ErrClosed = errors.New("the log is closed")
	// ErrStateLost: state.db is not the one that this session store's records
	// went to.
	ErrStateLost = errors.New("the state is not the one this session store wrote to")
	// ErrTooEarly: not every member has announced that it understands this, or the upgrade isn't finalised.
	ErrTooEarly = errors.New("the federation doesn't use that version yet (upgrade all nodes, then run starling nodes finalise at another node)")
	// ErrNotLeader: another node leads the log, or none does. Nothing was done.
	ErrNotLeader = errors.New("this node does not lead the log")
	// ErrOtherFederation: what came is of another federation, or of what is left of
	// a majority that was given up. It is not taken.
	ErrOtherFederation = errors.New("it is of another federation")
	// ErrRefused: the leader won't have it, and says why. Nothing was done.
	ErrRefused = errors.New("the federation's leader refused")
	// ErrUnknownOutcome: the log may have taken it, or not. It is harmless to try
	// again.
	ErrUnknownOutcome = errors.New("nobody knows whether the log has taken it")
)

// A refusal is what ErrRefused is with its reason.
type Refusal struct{ Words string }

func Refuse(format string, values ...any) error { return &Refusal{fmt.Sprintf(format, values...)} }

func (e *Refusal) Error() string { return ErrRefused.Error() + ": " + e.Words }

func (e *Refusal) Unwrap() error { return ErrRefused }
