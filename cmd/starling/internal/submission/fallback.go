package submission

import (
	"errors"
	"fmt"
	"net/http"

	"starling/api/client"
	"starling/api/ivoa"
	"starling/cmd/starling/internal/cli"
)

// A Slurm script asks for two things that earlier releases ran it without: to be requeued, and its directory under an
// absolute path that some other file names. Sites that have them are preferred, but their lack is no reason for a NO.

const notRequeued = "the job won't be requeued, though its script asks for it: " + needsUpgrade

// askWithFallback calls ask, and again without each of those while the answer is NO.
func (q *Request) askWithFallback(a *cli.App, req client.Request, ask func(client.Request) (no bool, err error)) error {
	var warnings []string
	for {
		no, err := ask(req)
		if !no && err == nil {
			for _, warning := range warnings {
				q.warn(a, "%s", warning)
			}
			return nil
		}
		if no {
			if alias := dropOptionalAlias(&req); alias != "" {
				warnings = append(warnings, fmt.Sprintf("a file in the directory refers to %s, but no site can provide that path: the job sees the directory only at /work", alias))
				continue
			}
		}
		if !no && !isConflict(err) || !q.dropScriptsRequeue() {
			return err
		}
		req.Options, warnings = q.options, append(warnings, notRequeued)
	}
}

// isConflict reports whether a node may have refused --requeue, as it does until an upgrade is finalised. If it has had
// another reason, it gives that again.
func isConflict(err error) bool {
	p, is := errors.AsType[*client.Problem](err)
	return is && p.Status == http.StatusConflict
}

// dropScriptsRequeue reports whether there was such an option that only Slurm's own syntax has asked for.
func (q *Request) dropScriptsRequeue() bool {
	if !q.scriptRequeues {
		return false
	}
	q.options.Requeue, q.scriptRequeues = false, false
	q.restartOnlyIfAsked()
	return true
}

// dropOptionalAlias returns the alias that it has taken out of a request, or "".
func dropOptionalAlias(req *client.Request) (alias string) {
	document := new(ivoa.ExecutionRequest)
	if _, err := ivoa.Decode(req.Media, req.Body, ivoa.Limits{}, document); err != nil {
		return ""
	}
	var environment map[string]string
	switch e := document.Executable.(type) {
	case *ivoa.Process:
		environment = e.Environment
	case *ivoa.DockerContainer:
		environment = e.Environment
	}
	if environment[ivoa.OptionalAliasVariable] == "" {
		return ""
	}
	alias = environment[ivoa.AliasVariable]
	delete(environment, ivoa.AliasVariable)
	delete(environment, ivoa.OptionalAliasVariable)
	body, err := ivoa.Encode(req.Media, document)
	if err != nil {
		return ""
	}
	req.Body = body
	return alias
}
