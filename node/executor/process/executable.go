package process

import (
	"encoding/json/jsontext"
	"encoding/json/v2"
	"errors"
	"fmt"
	"slices"
	"strings"

	"starling/api/despatch"
	"starling/api/ivoa/imagename"
	"starling/node/executor/work"
)

// Executable is what a user writes:
//
//	{"kind": "urn:starling:executable:process-1.0",
//	 "command": ["sort", "-n", "input/table.txt"],
//	 "environment": {"LC_ALL": "C"}}
//
// Numbers and booleans are taken for the strings that they are written as.
type Executable struct {
	Kind        string               `json:"kind"`
	Command     []work.Text          `json:"command"`
	Environment map[string]work.Text `json:"environment"`
	work.Setting
	Network struct {
		Ports []Port `json:"ports"`
	} `json:"network"`

	// Of a container, for whose image this machine stands.
	Entrypoint work.Text `json:"entrypoint"`
	Image      struct {
		Locations []string `json:"locations"`
	} `json:"image"`
}

// contained reports whether it is a container.
func (e *Executable) contained() bool { return e.Kind == KindContainer }

// parse reads an executable and checks it. Images are patterns of those for which this machine
// stands. Its errors are for users.
func parse(value jsontext.Value, images []string) (*Executable, error) {
	e := &Executable{}
	if err := json.Unmarshal(value, e); err != nil {
		return nil, fmt.Errorf("read the executable: %w", err)
	}
	switch {
	case e.Kind == Kind:
	case !e.contained() || len(images) == 0:
		return nil, fmt.Errorf("this executor can't run executables of kind %q, only %s", e.Kind, Kind)
	case !slices.ContainsFunc(images, func(pattern string) bool {
		return slices.ContainsFunc(e.Image.Locations, func(l string) bool { return imagename.Matches(pattern, l) })
	}):
		return nil, fmt.Errorf("this machine has no installed software for the image %s, only for %s", strings.Join(e.Image.Locations, ", "), strings.Join(images, ", "))
	case e.Entrypoint != "":
		e.Command = append([]work.Text{e.Entrypoint}, e.Command...)
	}
	if len(e.Command) == 0 || e.Command[0] == "" {
		return nil, errors.New("the executable has no command")
	}
	var check work.Check
	check.Command(e.Command)
	check.Environment(e.Environment)
	check.Setting(e.Setting)
	return e, check.Err()
}

// take adds secrets to the environment. They are kept in no file, so that an executor which
// was restarted since has none.
func (e *Executable) take(secrets map[string]despatch.Token) error {
	for name, token := range secrets {
		if token.IsZero() {
			return errors.New("the executor has no token for the program: it was restarted, or it doesn't use the node's https URL")
		}
		if e.Environment == nil {
			e.Environment = map[string]work.Text{}
		}
		e.Environment[name] = work.Text(token.Reveal())
	}
	return nil
}
