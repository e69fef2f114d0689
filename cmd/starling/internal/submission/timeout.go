package submission

import (
	"time"

	"starling/cmd/starling/internal/cli"
)

// longTimeout is far more than a node needs for an answer, so it was probably meant for the job.
const longTimeout = 10 * time.Minute

// warnOfTimeout tells a user who has mistaken --timeout for the job's time limit.
func (q *Request) warnOfTimeout(a *cli.App) {
	fromFile := q.file != "" && !q.isWorkflow() // a request file has its own limit, and takes no --for
	if a.Timeout >= longTimeout && q.Wish.For == "" && !fromFile {
		q.warn(a, "--timeout only sets how long this command waits for the node to answer;\nset the job's time limit with --for")
	}
}
