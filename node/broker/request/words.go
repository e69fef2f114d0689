package request

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"starling/api/ivoa"
)

// entries are what an entry of a list is called.
var entries = map[string]string{
	"volumes": "volume %d", "costs": "cost %d", "metrics": "metric %d", "locations": "location %d",
	"actions": "action %d", "steps": "step %d", "results": "result %d", "ports": "port %d", "command": "word %d of command",
}

// inWords says which part of the request a JSON pointer leads to, as people would:
// /data/0/location is the location of data table.csv.
func (j *judge) inWords(pointer string) string {
	parts := strings.Split(strings.TrimPrefix(pointer, "/"), "/")
	for len(parts) > 1 && slices.Contains([]string{"executable", "compute", "schedule", "requested"}, parts[0]) {
		parts = parts[1:] // it goes without saying
	}
	var words []string
	for i := 0; i < len(parts); i++ {
		word := parts[i]
		if word == "schedule" && i+1 < len(parts) {
			continue
		}
		if i+1 < len(parts) {
			if n, err := strconv.Atoi(parts[i+1]); err == nil {
				word = j.entry(word, n)
				i++
			}
		}
		words = append(words, word)
	}
	slices.Reverse(words)
	return strings.Join(words, " of ")
}

// entry is what an entry of a list is called: by its name, or else by its number.
func (j *judge) entry(list string, n int) string {
	var component interface{ Base() *ivoa.Component }
	switch {
	case list == "data" && n < len(j.Request.Data):
		component = j.Request.Data[n]
	case list == "storage" && n < len(j.Request.Storage):
		component = j.Request.Storage[n]
	}
	if component != nil && component.Base().Name() != "" {
		return list + " " + component.Base().Name()
	}
	return fmt.Sprintf(cmp.Or(entries[list], list+" %d"), n+1)
}

// say makes a message. What its template calls {path} is told in words; programs find the
// JSON pointer among the values.
func (j *judge) say(level ivoa.Level, kind, template string, pairs []string) ivoa.Message {
	for i := 0; i+1 < len(pairs); i += 2 {
		if pairs[i] == "path" {
			template = strings.ReplaceAll(template, "{path}", "{place}")
			pairs = append(pairs, "place", j.inWords(pairs[i+1]))
			break
		}
	}
	return ivoa.NewMessage(j.now, level, kind, template, pairs...)
}
