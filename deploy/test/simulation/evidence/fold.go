package evidence

import (
	"fmt"
	"regexp"
	"time"
)

// fold shows a command of the log once for all nodes that agree on it. It counts the other lines that repeat, as those of
// polls do, until the next change of a job or the next entry of History.
func fold(entries []entry) []entry {
	type repeats struct {
		first, count int
		last         time.Time
	}
	volatile := regexp.MustCompile(` (request|ms|bytes|trace)=\S+|\(exit \d+ after \S+\)`)
	var folded []entry
	var all []*repeats
	commands, recent := map[string]int{}, map[string]*repeats{}
	for _, e := range entries {
		switch message := e.attribute("msg"); {
		case e.source == History, message == "job changed":
			clear(recent)
		case message == "log command":
			if i, seen := commands[e.text]; seen {
				folded[i].text += fmt.Sprintf(" [%s +%s]", e.source, e.at.Sub(folded[i].at))
				continue
			}
			commands[e.text] = len(folded)
		default:
			key := e.source + volatile.ReplaceAllString(e.text, "")
			if r := recent[key]; r != nil {
				r.count++
				r.last = e.at
				continue
			}
			recent[key] = &repeats{first: len(folded)}
			all = append(all, recent[key])
		}
		folded = append(folded, e)
	}
	for _, r := range all {
		if r.count > 0 {
			folded[r.first].text += fmt.Sprintf(" [%d more until %s]", r.count, r.last.Format(clockLayout))
		}
	}
	return folded
}
