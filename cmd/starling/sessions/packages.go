package sessions

import (
	"fmt"
	"strings"

	"starling/api/despatch"
	"starling/api/ivoa"
	"starling/cmd/starling/internal/display"
)

// packageMessages says how old the packages of an array's runs were, and warns if the runs had different ones.
func (r *runs) packageMessages() (messages []ivoa.Message) {
	var groups [][]*ivoa.Session
	positions := map[string]int{}
	for _, run := range r.list {
		for _, m := range messagesOf(&run.Component) {
			switch checksum := m.Values["checksum"]; {
			case m.Kind != ivoa.MessagePackages:
			case checksum != "":
				if _, known := positions[checksum]; !known {
					positions[checksum], groups = len(groups), append(groups, nil)
				}
				groups[positions[checksum]] = append(groups[positions[checksum]], run)
			case messages == nil && m.Values["state"] == despatch.PackagesReused:
				messages = append(messages, ivoa.Message{Level: ivoa.LevelInfo, Text: "at " + run.Row().Site + ", " + m.Text})
			}
		}
	}
	if len(groups) < 2 {
		return messages
	}
	var examples []string
	for _, group := range groups {
		examples = append(examples, fmt.Sprintf("%s like run %s at %s", display.Many(len(group), "run"), group[0].Part, group[0].Row().Site))
	}
	return append(messages, ivoa.Message{Level: ivoa.LevelWarn, Text: strings.Join([]string{
		"the runs had different versions of their packages: " + display.Some(examples, maxNamed),
		"`starling provenance " + r.of + "_INDEX` lists those of a run. Pin the versions in your requirements",
	}, "; ")})
}
