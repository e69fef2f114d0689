package sessions

import (
	"context"
	"crypto/sha256"
	"errors"
	"hash"
	"io"
	"os"
	"slices"

	"starling/api/client"
	"starling/api/ivoa"
	"starling/cmd/starling/internal/cli"
)

// A file or a pipe can't take back what a failed attempt has printed, and its reader would take that for data (promise 14).

// errSeveralAttempts is for an output that was passed on before anybody knew that the job would start again.
var errSeveralAttempts = errors.New("the job was started again, and the standard output has the text of several attempts; `starling logs` prints the last one's")

// redirected is a standard output that is no terminal.
type redirected struct {
	io.Writer
	sum     hash.Hash
	isEmpty bool
	// waits says that the job is likely to start again, so nothing is copied before its end.
	waits bool
}

// keepOneAttempt makes the streams mind a job's attempts, unless a person reads them. Those of a job that is requeued belong together.
func (to *streams) keepOneAttempt(a *cli.App, job *ivoa.Session, mayWait bool) {
	if a.OutWidth == 0 && !job.Requeue && job.Repeats == nil {
		to.redirected = &redirected{Writer: to.out, sum: sha256.New(), isEmpty: true, waits: mayWait && job.Retries+job.RetryWithMore > 0}
		to.out = unclosed{to.redirected}
	}
}

func isRegularFile(w io.Writer) bool {
	file, is := w.(*os.File)
	if !is {
		return false
	}
	info, err := file.Stat()
	return err == nil && info.Mode().IsRegular()
}

func (r *redirected) Write(p []byte) (int, error) {
	r.sum.Write(p)
	r.isEmpty = r.isEmpty && len(p) == 0
	return r.Writer.Write(p)
}

// isMixed reports whether the output has more than the last attempt's, of a job that has started again.
func (r *redirected) isMixed(ctx context.Context, c *client.Client, id string) bool {
	if r == nil || r.isEmpty || r.waits {
		return false
	}
	last := sha256.New()
	return c.CopyOutput(ctx, id, client.Stdout, false, last) != nil || !slices.Equal(last.Sum(nil), r.sum.Sum(nil))
}
