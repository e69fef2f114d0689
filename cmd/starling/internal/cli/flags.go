package cli

import (
	"errors"
	"fmt"
	"strconv"
	"strings"
	"time"

	"starling/cmd/starling/internal/guess"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"starling/cmd/starling/internal/when"
)

// Time is the value of a flag that is a time, as package when reads it. A span leads in the
// direction that is given.
func (a *App) Time(to *time.Time, direction when.Direction) pflag.Value {
	return timeValue{to, a.Now, direction}
}

type timeValue struct {
	to        *time.Time
	now       func() time.Time
	direction when.Direction
}

func (t timeValue) String() string {
	if t.to == nil || t.to.IsZero() {
		return ""
	}
	return t.to.Format(time.RFC3339)
}

func (t timeValue) Set(text string) (err error) {
	*t.to, err = when.Parse(text, t.now(), t.direction)
	return err
}

func (timeValue) Type() string { return "time" }

// Positive is the value of a flag that is a whole number from 1.
func Positive(to *int) pflag.Value { return positiveInt{to} }

type positiveInt struct{ to *int }

func (p positiveInt) String() string {
	if p.to == nil || *p.to == 0 {
		return ""
	}
	return strconv.Itoa(*p.to)
}

func (p positiveInt) Set(text string) error {
	n, err := strconv.Atoi(text)
	if err != nil || n < 1 {
		return errors.New("it must be a whole number, 1 or more")
	}
	*p.to = n
	return nil
}

func (positiveInt) Type() string { return "int" }

// FlagError says what to write where a flag's value is none of its type: Go's own words are for programmers.
func FlagError(err error) error {
	var invalid *pflag.InvalidValueError
	if !errors.As(err, &invalid) {
		return err
	}
	wanted := ""
	switch invalid.GetFlag().Value.Type() {
	case "float64":
		wanted = "it must be a number, such as " + numberIn(invalid.GetValue())
	case "duration":
		wanted = "it must be a duration with a unit, such as 30s, 10m or 24h"
	case "bool":
		wanted = "it must be true or false"
	case "int":
		if invalid.Unwrap().Error() != "must be an integer" { // not pflag's words, but the flag's own
			return err
		}
		wanted = "it must be a whole number"
	default:
		return err
	}
	return fmt.Errorf("%s%s", strings.TrimSuffix(err.Error(), invalid.Unwrap().Error()), wanted)
}

// FlagErrorOf is likewise what is wrong with the flags of a command: of one that it doesn't have,
// which was meant.
func FlagErrorOf(cmd *cobra.Command, err error) error {
	return FlagErrorIn(cmd.Name(), cmd.Flags(), err)
}

// FlagErrorIn is FlagErrorOf for a set of flags.
func FlagErrorIn(command string, flags *pflag.FlagSet, err error) error {
	var unknown *pflag.NotExistError
	if !errors.As(err, &unknown) {
		return FlagError(err)
	}
	typed := unknown.GetSpecifiedName()
	if letters, _, _ := strings.Cut(unknown.GetSpecifiedShortnames(), "="); flags.Lookup(letters) != nil { // a dash is missing
		typed = letters
	}
	if meant := guess.Flag(command, flags, typed); meant != "" {
		return fmt.Errorf("%w; did you mean --%s?", err, meant)
	}
	return err
}

// numberIn is the number that somebody meant who wrote 0,5 or 0.5EUR.
func numberIn(text string) string {
	number := strings.Trim(strings.Replace(text, ",", ".", 1), " €$£ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz")
	if _, err := strconv.ParseFloat(number, 64); err != nil {
		return "0.5"
	}
	return number
}
