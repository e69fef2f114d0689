package consensus

import "starling/consensus/entries"

// checkRemoval is why a server must stay: the rest would have no majority of voters that
// are alive.
func checkRemoval(servers []Server, id string, alive func(Server) bool) error {
	voters, living, votes := 0, 0, false
	for _, s := range servers {
		switch {
		case !s.Voter:
		case s.ID == id:
			votes = true
		default:
			voters++
			if alive(s) {
				living++
			}
		}
	}
	switch {
	case !votes || living >= majority(voters) && voters > 0:
		return nil
	case voters == 0:
		return entries.Refuse("%s is the last voter; let another node join first, and wait until it votes", nodeOf(id))
	}
	return entries.Refuse("without %s only %d of %d voters are alive, and a majority takes %d", nodeOf(id), living, voters, majority(voters))
}

// majority of so many.
func majority(n int) int { return n/2 + 1 }
