package submission

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"reflect"
	"strings"

	"starling/api/client"
	"starling/api/crate"
	"starling/api/ivoa"
	"starling/api/submit"
	"starling/cmd/starling/internal/cli"
	"starling/cmd/starling/internal/display"
	"starling/federation/identity"
)

// RerunCrate has the job of a crate in a directory accepted again. The error is a *client.Refused where the answer is NO.
func RerunCrate(ctx context.Context, a *cli.App, c *client.Client, s *crate.Summary, dir string, secrets Secrets, sites []identity.NodeName) (*ivoa.Session, error) {
	body, err := crateRequest(ctx, a, c, s, secrets)
	if err != nil {
		return nil, err
	}
	if body, err = restoreUploads(ctx, a, c, body, s, dir); err != nil {
		return nil, err
	}
	options := s.Options
	if flags := submit.Flags(options); len(flags) > 0 {
		cli.Say(a.Err, "options of the original job: %s", strings.Join(flags, " "))
	}
	options.Sites = sites
	within, end := outlasting(ctx, hearing)
	defer end()
	var session *ivoa.Session
	err = a.AwaitLookUp(ctx, func() (pending string, err error) {
		session, err = c.Direct(within, client.Request{Media: ivoa.JSON, Body: body, Options: options})
		return client.Pending(err), err
	})
	return session, err
}

// crateRequest returns as much of a crate's request as a rerun may take, with its secrets.
func crateRequest(ctx context.Context, a *cli.App, c *client.Client, s *crate.Summary, secrets Secrets) ([]byte, error) {
	if _, err := crate.DecodeRequest(s.Request); err != nil {
		return nil, fmt.Errorf("the crate's request can't be read: %w", err)
	}
	var original []byte
	if bytes.Contains(s.Request, []byte(ivoa.Hidden)) {
		original = originalRequest(ctx, c, s)
	}
	body, err := secrets.fill(s.Request, original)
	if err != nil {
		return nil, err
	}
	req, err := crate.DecodeRequest(body)
	if err != nil {
		return nil, err
	}
	if !crate.Repeatable(req.Executable) {
		return nil, errors.New("a crate can run only a command, a container or a task")
	}
	// The user's own job may mount a store as it did before.
	if paths := crate.Exported(req); len(paths) > 0 && originalRequest(ctx, c, s) == nil {
		return nil, fmt.Errorf("the crate's job would write %s to a store or a server, which crates aren't allowed to do\nif you trust the crate, submit its request with `starling run -f`", display.Some(paths, 3))
	}
	allowed := crate.AllowedRequest(req)
	if !reflect.DeepEqual(allowed, req) {
		cli.Say(a.Err, "ignoring the crate's notifications, start times and dependencies on other jobs")
	}
	if task, is := allowed.Executable.(*ivoa.Task); is {
		delete(task.Labels, ivoa.LabelSRCNetJob) // the id stays with the original job
	}
	return ivoa.Encode(ivoa.JSON, allowed)
}

// originalRequest returns the crate's request with its secrets, if the job is the user's and still there. A crate
// that was edited gets none, since it could pass them to another program.
func originalRequest(ctx context.Context, c *client.Client, s *crate.Summary) []byte {
	if _, err := identity.ParseUUID(s.Job); err != nil {
		return nil
	}
	metadata, _ := c.Provenance(ctx, s.Job) // without it, the user is asked for the secrets
	if genuine, err := crate.Decode(metadata); err != nil || !bytes.Equal(genuine.Request, s.Request) {
		return nil
	}
	original, _ := c.SubmittedRequest(ctx, s.Job)
	return original
}
