package exchange

import (
	"fmt"
	"net/http"
	"strings"

	"starling/federation/identity"
)

// runHeader stands beside an exchanged token, and says what an assertion says by itself: that a workflow's engine asks,
// and not its user. It only takes rights away, so it needs no signature.
const runHeader = "Starling-Run"

// setRun says in a request for which run it is made, if for any.
func setRun(header http.Header, run identity.Run) {
	if header.Del(runHeader); !run.IsZero() {
		header.Set(runHeader, run.Session.String()+" "+run.Attempt.String())
	}
}

// RunOf reads for which run a peer asks; zero: for none.
func RunOf(header http.Header) (run identity.Run, err error) {
	values := header.Values(runHeader)
	if len(values) == 0 {
		return run, nil
	}
	session, attempt, _ := strings.Cut(strings.Join(values, ","), " ")
	if run.Session, err = identity.ParseUUID(session); err == nil {
		run.Attempt, err = identity.ParseUUID(attempt)
	}
	if err != nil || run.Session.IsZero() || run.Attempt.IsZero() {
		return identity.Run{}, fmt.Errorf("%s wants the UUIDs of a job and of its attempt", runHeader)
	}
	return run, nil
}
