package sessions

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"starling/api/client"
	"starling/api/crate"
	"starling/api/ivoa"
	"starling/cmd/starling/internal/cli"
	"starling/cmd/starling/internal/display"
	"starling/cmd/starling/internal/submission"
	"starling/federation/identity"
)

// cratePath returns the metadata file that an argument names. A plain name means a job, also if its results
// were downloaded into a directory of that name.
func cratePath(arg string) (path string, is bool) {
	info, err := os.Stat(arg)
	if is = err == nil && (strings.Contains(filepath.ToSlash(arg), "/") || arg == "." || strings.HasSuffix(arg, ".json")); is && info.IsDir() {
		return filepath.Join(arg, crate.FileName), true
	}
	return arg, is
}

// rerunCrate runs the job of a crate again, and compares the results.
func (r *run) rerunCrate(ctx context.Context, a *cli.App, c *client.Client, path string, secrets submission.Secrets, sites []identity.NodeName) error {
	metadata, err := os.ReadFile(path)
	if errors.Is(err, os.ErrNotExist) {
		return fmt.Errorf("%s has no %s; `starling files JOB --all --crate` writes one", filepath.Dir(path), crate.FileName)
	}
	if err != nil {
		return err
	}
	before, err := crate.Decode(metadata)
	if err != nil {
		return fmt.Errorf("%s: %w", path, err)
	}
	if len(before.Request) == 0 {
		return fmt.Errorf("%s describes a workflow, a notebook or a sequence, which can't be run from a crate: submit it with `starling run`", path)
	}
	session, err := submission.RerunCrate(ctx, a, c, before, filepath.Dir(path), secrets, sites)
	if no, is := errors.AsType[*client.Refused](err); is {
		return runNo(a, no.Offers)
	}
	if err != nil {
		return err
	}
	sayEach(a, "not verified", before.Unpinned)
	if err := r.follow(ctx, a, session); err != nil || r.detach {
		if errors.Is(err, cli.ErrSaid) {
			sayEach(a, "not run, because an input has changed", changedInputs(ctx, c, session, before))
		}
		return err
	}
	_, after, err := fetchCrate(ctx, c, session.UUID())
	if err != nil {
		return fmt.Errorf("compare the results: %w", err)
	}
	sayEach(a, "not verified", unverifiedInputs(before, after))
	return compareResults(a, before, after)
}

// changedInputs names the inputs for which a job or its runs have failed: an executor quotes the checksum that it expected.
func changedInputs(ctx context.Context, c *client.Client, job *ivoa.Session, before *crate.Summary) (names []string) {
	var failed []*ivoa.Session // errors are ignored, since the failure itself has been reported
	if job.Array == nil {
		if s, err := c.Session(ctx, job.UUID()); err == nil {
			failed = append(failed, s)
		}
	} else if list, err := c.Sessions(ctx, client.SessionFilter{PartOf: job.UUID(), Phases: []string{string(ivoa.SessionFailed)}}, false); err == nil {
		failed = list.Sessions
	}
	request, _ := crate.DecodeRequest(before.Request) // it was submitted
	for _, s := range failed {
		for _, pin := range request.Pins {
			quotes := func(m ivoa.Message) bool { return strings.Contains(m.Text, pin.SHA256) }
			if pin.Run == s.Part && pin.SHA256 != "" && slices.ContainsFunc(messagesOf(&s.Component), quotes) && !slices.Contains(names, pin.Name) {
				names = append(names, pin.Name)
			}
		}
	}
	return names
}

// unverifiedInputs names the inputs whose pins the new job hasn't confirmed, as when its site reads them in place.
func unverifiedInputs(before, after *crate.Summary) (names []string) {
	wanted, _ := crate.DecodeRequest(before.Request) // it was submitted
	got, _ := crate.DecodeRequest(after.Request)     // without it, nothing is confirmed
	confirmed := map[ivoa.Pin]bool{}
	for _, pin := range got.Pins {
		confirmed[pin] = true
	}
	for _, pin := range wanted.Pins {
		if !confirmed[pin] && pin.SHA256 != "" {
			names = append(names, "the content of input "+pin.Name+", whose checksum the site did not confirm")
		}
	}
	return names
}

// addOutputs adds links or printed output to a comparison, if the crate records them. They stay unchecked if the new
// job's site doesn't.
func addOutputs(wanted, got, before, after map[string]string) {
	if before == nil {
		return
	}
	maps.Copy(wanted, before)
	maps.Copy(got, after)
	if after == nil {
		for name := range before {
			got[name] = ""
		}
	}
}

// compareResults fails unless all results are identical.
func compareResults(a *cli.App, before, after *crate.Summary) error {
	wanted, got := maps.Clone(before.Results), maps.Clone(after.Results)
	addOutputs(wanted, got, before.Links, after.Links)
	addOutputs(wanted, got, before.Printed, after.Printed)
	if before.Links == nil && len(after.Links) > 0 {
		cli.Say(a.Err, "not verified: links, which the crate does not record")
	}
	if before.Printed == nil && len(after.Printed) > 0 {
		cli.Say(a.Err, "not verified: the standard output, which the crate does not record")
	}
	all, identical := maps.Clone(wanted), 0
	if maps.Copy(all, got); len(all) == 0 {
		return errors.New("nothing was compared: the crate records no files, links or standard output")
	}
	for _, name := range slices.Sorted(maps.Keys(all)) {
		old, was := wanted[name]
		sum, is := got[name]
		verdict := "identical"
		switch {
		case !was:
			verdict = "new"
		case !is:
			verdict = "missing"
		case old == "" || sum == "":
			verdict = "unchecked"
		case old != sum:
			verdict = "different"
		default:
			if identical++; len(all) > maxSaid && !a.Verbose {
				continue
			}
		}
		cli.Say(a.Err, "%-9s  %s", verdict, display.Clean(name))
	}
	cli.Say(a.Err, "identical: %d of %s", identical, display.Many(len(all), "result"))
	sayEach(a, "the new job's provenance is incomplete", after.Gaps)
	if len(after.Gaps) > 0 || identical < len(all) {
		return cli.ErrSaid
	}
	return nil
}
