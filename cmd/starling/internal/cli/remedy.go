package cli

import (
	"encoding/json"
	"errors"
	"os"
	"slices"

	"starling/api/client"
	"starling/api/ivoa"
)

// Advised is an error whose text has the advice of a remedy.
type Advised struct {
	Text   string
	Remedy ivoa.Remedy
}

// Error implements error.
func (a Advised) Error() string { return a.Text }

// Advise returns an error of a finding and its advice.
func Advise(finding, kind, advice string) error {
	return Advised{finding + advice, ivoa.NewRemedy(kind, advice)}
}

// SaveRemedies writes the remedies of an error to the file that STARLING_REMEDIES names, if it is set. The Python package
// reads them, since it words its own advice.
func (a *App) SaveRemedies(err error) error {
	file := a.Getenv("STARLING_REMEDIES")
	if file == "" {
		return nil
	}
	text, err := json.Marshal(remediesOf(err))
	if err != nil {
		return err
	}
	return os.WriteFile(file, text, 0o600)
}

func remediesOf(err error) []ivoa.Remedy {
	all := []ivoa.Remedy{}
	switch err := err.(type) {
	case nil:
	case Advised:
		all = append(all, err.Remedy)
	case *client.Problem:
		all = append(all, err.Remedy)
	case interface{ Unwrap() []error }:
		for _, each := range err.Unwrap() {
			all = append(all, remediesOf(each)...)
		}
	default:
		return remediesOf(errors.Unwrap(err))
	}
	return slices.DeleteFunc(all, func(r ivoa.Remedy) bool { return r.Kind == "" })
}
