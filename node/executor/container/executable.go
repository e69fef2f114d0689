package container

import (
	"encoding/json/jsontext"
	"encoding/json/v2"
	"errors"
	"fmt"
	"strings"

	"starling/api/ivoa"
	"starling/node/executor/work"
)

// Kind is that of the executables.
const Kind = ivoa.KindDockerContainer

// ReservedLabels begins the names of labels that only backends give.
const ReservedLabels = "calycopis-broker-"

// maxPorts bounds the ports of an executable.
const maxPorts = 32

// Executable is what of a docker-container executors read. What it says beside that is
// the broker's.
type Executable struct {
	Kind        string               `json:"kind"`
	Image       Image                `json:"image"`
	Privileged  bool                 `json:"privileged"`
	Entrypoint  work.Text            `json:"entrypoint"`
	Command     []work.Text          `json:"command"`
	Environment map[string]work.Text `json:"environment"`
	Labels      map[string]work.Text `json:"labels"`
	work.Setting
	Network struct {
		Ports []Port `json:"ports"`
	} `json:"network"`
}

// Parse reads an executable and checks it. Its errors are for users.
func Parse(value jsontext.Value) (*Executable, error) {
	e := &Executable{}
	if err := json.Unmarshal(value, e); err != nil {
		return nil, fmt.Errorf("read the executable: %w", err)
	}
	if e.Kind != Kind {
		return nil, fmt.Errorf("this executor can't run executables of kind %q, only %s", e.Kind, Kind)
	}
	if e.Privileged {
		return nil, errors.New("this site doesn't run privileged containers")
	}
	var check work.Check
	check.String("entrypoint", string(e.Entrypoint))
	check.Command(e.Command)
	check.Environment(e.Environment)
	check.Setting(e.Setting)
	for name, value := range e.Labels {
		if strings.HasPrefix(name, ReservedLabels) {
			check.Fail(fmt.Errorf("urn:reserved-label: label %q: names that begin with %s are reserved for the broker", name, ReservedLabels))
		}
		check.String("label "+name, name+string(value))
	}
	e.Image.check(&check)
	if len(e.Network.Ports) > maxPorts {
		check.Fail(fmt.Errorf("the executable has %d ports; at most %d are allowed", len(e.Network.Ports), maxPorts))
	}
	for n := range e.Network.Ports {
		check.Fail(e.Network.Ports[n].check())
	}
	return e, check.Err()
}
