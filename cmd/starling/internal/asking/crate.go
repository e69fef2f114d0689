package asking

import (
	"bytes"
	"context"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"starling/api/client"
	"starling/api/crate"
	"starling/api/ivoa"
	"starling/api/submit"
	"starling/cmd/starling/internal/cli"
	"starling/cmd/starling/internal/sending"
	"starling/federation/identity"
	"starling/federation/text"
)

// RerunCrate has the job of a crate in a directory accepted again. The error is a *client.Refused where the answer is NO.
func RerunCrate(ctx context.Context, a *cli.App, c *client.Client, s *crate.Summary, dir string, secrets Secrets, sites []identity.NodeName) (*ivoa.Session, error) {
	if _, err := crate.DecodeRequest(s.Request); err != nil {
		return nil, fmt.Errorf("the crate's request can't be read: %w", err)
	}
	body, err := secrets.fill(s.Request, originalRequest(ctx, c, s))
	if err != nil {
		return nil, err
	}
	if body, err = restoreUploads(ctx, a, body, s.Job, dir); err != nil {
		return nil, err
	}
	within, end := outlasting(ctx, hearing)
	defer end()
	var session *ivoa.Session
	err = a.AwaitLookUp(ctx, func() (pending string, err error) {
		session, err = c.Direct(within, client.Request{Media: ivoa.JSON, Body: body, Options: submit.Options{Sites: sites}})
		return client.Pending(err), err
	})
	return session, err
}

// originalRequest returns the crate's request with its secrets, if the job is the user's and still there. A crate
// that was edited gets none, since it could pass them to another program.
func originalRequest(ctx context.Context, c *client.Client, s *crate.Summary) []byte {
	if _, err := identity.ParseUUID(s.Job); err != nil || !bytes.Contains(s.Request, []byte(ivoa.Hidden)) {
		return nil
	}
	metadata, _ := c.Provenance(ctx, s.Job) // without it, the user is asked for the secrets
	if genuine, err := crate.Decode(metadata); err != nil || !bytes.Equal(genuine.Request, s.Request) {
		return nil
	}
	original, _ := c.SubmittedRequest(ctx, s.Job)
	return original
}

var uploadLocation = text.Pattern(`starling://[a-z0-9-]+/uploads/[0-9a-f]{64}/[^\s"#\\]*`)

// restoreUploads sends the uploads of a request again that this machine has unchanged, since nodes keep them only for a while.
func restoreUploads(ctx context.Context, a *cli.App, request []byte, job, dir string) ([]byte, error) {
	uploads := map[string]ivoa.SentFile{}
	for _, location := range uploadLocation().FindAll(request, -1) {
		if f, _, err := ivoa.ParseSent(string(location)); err == nil {
			uploads[string(location)] = f
		}
	}
	local, sender := localParcels(ctx, a, uploads, job, dir), newSender(a)
	var err error
	request = uploadLocation().ReplaceAllFunc(request, func(location []byte) []byte {
		f := uploads[string(location)]
		p, found := local[f.SHA256]
		if !found || err != nil {
			return location
		}
		var sent string
		sent, err = sender.Send(ctx, p)
		f.Node = ivoa.HolderOf(sent)
		return []byte(f.Location())
	})
	return []byte(sender.Relocate().Replace(string(request))), err
}

// localParcels returns the files and directories that may be a job's uploads, by their SHA-256: those that it was sent
// from, and those of the same names beside the crate and in the current directory.
func localParcels(ctx context.Context, a *cli.App, uploads map[string]ivoa.SentFile, job, dir string) map[string]sending.Parcel {
	var sources []*sending.Source
	id, err := identity.ParseUUID(job)
	if kept, ok := sourcesOf(a); ok && err == nil {
		sources, _ = kept.Load(id) // the node says so if an upload is missing
	}
	for _, f := range uploads {
		for _, path := range slices.Compact([]string{filepath.Join(dir, f.Name), strings.TrimSuffix(f.Name, "/")}) {
			switch info, err := os.Stat(path); {
			case err != nil || f.Name == "":
			case info.IsDir() && f.Directory():
				sources = append(sources, &sending.Source{Name: f.Name, Label: path, Dir: path})
			case info.Mode().IsRegular():
				sources = append(sources, &sending.Source{Name: f.Name, Label: path, File: path})
			}
		}
	}
	local := map[string]sending.Parcel{}
	for _, source := range sources {
		parcels, _ := source.Parcels()
		for _, p := range parcels {
			if sum, err := p.SHA256(ctx); err == nil {
				local[sum] = p
			}
		}
	}
	return local
}
