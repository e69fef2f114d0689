package work

import (
	"encoding/json/jsontext"
	"encoding/json/v2"
	"fmt"

	"starling/api/ivoa"
)

// Text is a string of an executable. A number or boolean is taken for the string
// as which it is written.
type Text string

// UnmarshalJSONFrom reads a scalar.
func (t *Text) UnmarshalJSONFrom(in *jsontext.Decoder) error {
	value, err := in.ReadValue()
	if err != nil {
		return err
	}
	switch value.Kind() {
	case '"':
		return json.Unmarshal(value, (*string)(t))
	case '0', 't', 'f':
		*t = Text(value)
		return nil
	}
	return fmt.Errorf("want a string, not %s", value.Kind())
}

// Strings is a list of texts as strings.
func Strings(texts []Text) []string {
	list := make([]string, len(texts))
	for n, t := range texts {
		list[n] = string(t)
	}
	return list
}

// Check bounds the strings of an executable, all together. Its error is the
// first that was found, and is for users.
type Check struct {
	count, total int
	err          error
}

// String takes a string into account; what names it in an error.
func (c *Check) String(what, s string) {
	c.count++
	c.total += len(s)
	switch {
	case c.err != nil:
	case ivoa.CheckArgument(s) != nil:
		c.err = fmt.Errorf("%s: %w", what, ivoa.CheckArgument(s))
	case c.total > ivoa.MaxCommandBytes:
		c.err = fmt.Errorf("%s is too long", what)
	case c.count > ivoa.MaxArguments:
		c.err = fmt.Errorf("the executable has more than %d arguments, variables and other entries", ivoa.MaxArguments)
	}
}

// Command takes arguments into account.
func (c *Check) Command(command []Text) {
	for n, argument := range command {
		c.String(fmt.Sprintf("command[%d]", n), string(argument))
	}
}

// Environment takes variables into account.
func (c *Check) Environment(environment map[string]Text) {
	for variable, value := range environment {
		if err := ivoa.CheckVariable(variable, string(value)); err != nil {
			c.Fail(err)
		}
		c.String("the variable "+variable, variable+"="+string(value))
	}
}

// Fail notes another error.
func (c *Check) Fail(err error) {
	if c.err == nil {
		c.err = err
	}
}

// Err is the first error, or nil.
func (c *Check) Err() error { return c.err }
