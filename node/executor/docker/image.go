package docker

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/distribution/reference"
	"github.com/moby/moby/api/types/image"
	"github.com/opencontainers/go-digest"

	"starling/api/despatch"
	"starling/api/ivoa/imagename"
	"starling/federation/backoff"
	"starling/node/executor"
	"starling/node/executor/container"
	"starling/node/executor/work"
)

// picture is an image that the engine has.
type picture struct {
	image.InspectResponse
	location string // by which it was found
}

// digest is the one by which other sites can pull the image, or else the image's own.
func (p *picture) digest() string {
	name, _ := imagename.Parse(p.location) // it was found by that
	for _, text := range p.RepoDigests {
		if known, err := imagename.Parse(text); err == nil && known.Name() == name.Name() {
			return text
		}
	}
	return p.ID
}

// errDigest means that an image is there and is another.
var errDigest = errors.New("urn:image-digest-mismatch")

// pauses are those between tries to find an image: the first, the longest, and how long it is
// tried in all.
type pauses struct{ first, longest, all time.Duration }

var pullPauses = pauses{first: 2 * time.Second, longest: time.Minute, all: 15 * time.Minute}

// obtain finds an image, and tries again while that may help: registries are busy or away for
// a moment. What has been pulled of it stays at the engine.
func (j *job) obtain(ctx context.Context, id string, want container.Image) (*picture, *despatch.Completion) {
	end := time.Now().Add(j.pauses.all)
	retry := backoff.Backoff{Min: j.pauses.first, Max: j.pauses.longest}
	for {
		next := retry.Next()
		found, failure := j.find(ctx, id, want)
		if failure == nil || !failure.Failure.Retry || time.Now().Add(next).After(end) {
			return found, failure
		}
		// Not Report.Waiting, by which others would get what is booked meanwhile.
		j.Report.Log(id, fmt.Sprintf("trying again in %v: %s", next, failure.Failure.Message))
		backoff.Sleep(ctx, next)
	}
}

// find makes sure of an image: each location in order, as the engine has it or
// else pulled. Where none will do, the failure says why of each of them. Another
// attempt may fare better only where something besides the images was to blame.
func (j *job) find(ctx context.Context, id string, want container.Image) (*picture, *despatch.Completion) {
	var reasons []string
	mismatch, retry := false, false
	for _, location := range want.Locations {
		found, err := j.findAt(ctx, id, location, want)
		if err == nil {
			j.use(found.ID)
			return found, nil
		}
		if ctx.Err() != nil {
			return nil, nil
		}
		mismatch = mismatch || errors.Is(err, errDigest)
		retry = retry || retryable(err)
		reasons = append(reasons, fmt.Sprintf("%s: %v", location, err))
	}
	message := "the image can't be pulled: " + strings.Join(reasons, "; ")
	if mismatch {
		message = errDigest.Error() + ": no location has the image " + want.Digest + ": " + strings.Join(reasons, "; ")
	}
	return nil, work.Failure(executor.CodeStaging, retry && !mismatch, errors.New(message))
}

// findAt makes sure of the image at one location.
func (j *job) findAt(ctx context.Context, id, location string, want container.Image) (*picture, error) {
	name, err := imagename.Parse(location)
	if err != nil {
		return nil, err
	}
	names := namesOf(name, want.Digest)
	found, hereErr := first(names, func(name reference.Named) (image.InspectResponse, error) {
		return j.inspect(ctx, name, want)
	})
	switch {
	case hereErr == nil:
		return &picture{found, location}, nil
	case retryable(hereErr):
		return nil, hereErr
	case j.NoPull:
		return nil, fmt.Errorf("%w, and this site doesn't pull images", hereErr)
	}
	found, err = first(names, func(name reference.Named) (image.InspectResponse, error) {
		if err := j.pull(ctx, id, name, want.Platform); err != nil {
			return image.InspectResponse{}, err
		}
		return j.inspect(ctx, name, want)
	})
	switch {
	case err == nil:
		return &picture{found, location}, nil
	case errors.Is(hereErr, errAbsent):
		return nil, err
	}
	return nil, fmt.Errorf("%w; %w", hereErr, err) // what is here is another, and there is no better
}

// namesOf are those by which a location's image may be found. A digest is asked for
// first, so that what a tag means by now doesn't matter; it may also be the
// image's own, which no registry knows, and then it is the tag's image that must
// bear it.
func namesOf(name reference.Named, wanted string) []reference.Named {
	if _, exact := name.(reference.Digested); wanted == "" || exact {
		return []reference.Named{name}
	}
	byDigest, err := reference.WithDigest(reference.TrimNamed(name), digest.Digest(wanted))
	if err != nil {
		return []reference.Named{name}
	}
	return []reference.Named{byDigest, name}
}

// first tries names in order, and returns what the first has that will do, or
// else the error of the last.
func first(names []reference.Named, try func(reference.Named) (image.InspectResponse, error)) (found image.InspectResponse, err error) {
	for _, name := range names {
		if found, err = try(name); err == nil {
			break
		}
	}
	return found, err
}

// errAbsent means that the engine doesn't have an image.
var errAbsent = errors.New("the engine doesn't have it")

// inspect asks the engine for an image that it has, and sees whether it will do.
func (j *job) inspect(ctx context.Context, name reference.Named, want container.Image) (image.InspectResponse, error) {
	ctx, cancel := context.WithTimeout(ctx, engineTimeout)
	defer cancel()
	got, err := j.engine.ImageInspect(ctx, name.String())
	switch {
	case notFound(err):
		return image.InspectResponse{}, errAbsent
	case err != nil:
		return image.InspectResponse{}, engineError{err}
	}
	return got.InspectResponse, accepts(want, got.InspectResponse)
}

// accepts reports why an image is not the one that is wanted. A digest may be
// the one that a registry gives an image (docker images --digests), or the
// image's own (docker images --no-trunc).
func accepts(want container.Image, found image.InspectResponse) error {
	if want.Digest != "" && found.ID != want.Digest && !slices.ContainsFunc(found.RepoDigests, func(d string) bool { return strings.HasSuffix(d, "@"+want.Digest) }) {
		return fmt.Errorf("%w: the image there is %s", errDigest, strings.Join(append(found.RepoDigests, found.ID), ", "))
	}
	is := container.Platform{OS: found.Os, Architecture: found.Architecture}.Complete()
	if needed := want.Platform.Complete(); is != needed {
		return fmt.Errorf("the image there is for %s on %s, not %s on %s", is.OS, is.Architecture, needed.OS, needed.Architecture)
	}
	return nil
}

// engineError is an error of the engine rather than of what it was asked for.
type engineError struct{ error }

func (e engineError) Unwrap() error { return e.error }

func retryable(err error) bool {
	var engine engineError
	return errors.As(err, &engine)
}

// config is what the image says of its program and user.
func (p *picture) config() container.Config {
	if p.Config == nil {
		return container.Config{}
	}
	return container.Config{Entrypoint: p.Config.Entrypoint, Cmd: p.Config.Cmd, User: p.Config.User}
}
