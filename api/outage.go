package api

import (
	"fmt"
	"strings"

	"starling/api/wire"
	"starling/federation/membership"
)

// outage says which sites are down, and what one more loss would do; "" if none is.
func outage(members []wire.Member) string {
	const maxNamed = 5
	var down []string
	voters, answering := 0, 0
	for _, m := range members {
		isDown, votes := m.State == string(membership.Dead), m.Role == "voter" || m.Role == "leader"
		if isDown && (votes || m.Role == "replica") {
			down = append(down, m.Name)
		}
		if votes {
			voters++
		}
		if votes && m.State == string(membership.Alive) {
			answering++
		}
	}
	subject := "sites " + strings.Join(down, ", ") + " are down"
	switch {
	case len(down) == 0:
		return ""
	case len(down) == 1:
		subject = "site " + down[0] + " is down"
	case len(down) > maxNamed:
		subject = fmt.Sprintf("%d sites are down, such as %s", len(down), strings.Join(down[:maxNamed], ", "))
	}
	switch spare := answering - (voters/2 + 1); {
	case spare < 0:
		return fmt.Sprintf("%s. With only %d of %d voting sites, jobs still run, but the history, the ledger and moves between sites wait", subject, answering, voters)
	case spare == 0:
		return subject + ". If one more voting site is lost, jobs still run, but the history, the ledger and moves between sites wait"
	}
	return subject + ". One more loss would stop nothing at the other sites"
}

// sentence begins a text with a capital, and ends it with a full stop.
func sentence(text string) string { return strings.ToUpper(text[:1]) + text[1:] + "." }
