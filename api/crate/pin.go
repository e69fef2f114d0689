package crate

import (
	"cmp"
	"encoding/json/v2"
	"errors"
	"fmt"
	"slices"
	"strings"

	"starling/api/ivoa"
)

// addRequest adds the request that repeats a job, pinned to the images and inputs that it had.
func (e *encoder) addRequest(j *Job) error {
	if len(j.Request) == 0 {
		return nil
	}
	request, err := DecodeRequest(j.Request)
	if err != nil {
		return fmt.Errorf("read the request of job %s: %w", j.ID, err)
	}
	runs := e.runsOf(j)
	unpinned := append(e.pinImages(request, runs), pinInputs(request, runs, j.Array)...)
	if len(runs) < j.Completed {
		unpinned = append(unpinned, fmt.Sprintf("the inputs of %d runs, which the crate lacks", j.Completed-len(runs)))
	}
	slices.Sort(unpinned)
	e.addComments(unpinnedPrefix, "A rerun cannot verify", slices.Compact(unpinned))
	text, err := ivoa.Encode(ivoa.JSON, request)
	e.root.Mentions = append(e.root.Mentions, e.add(&entity{
		ID: requestID, Type: "CreativeWork", Name: "The request that `starling rerun` submits", About: refs{{jobPrefix + j.ID}},
		EncodingFormat: "application/json", Text: string(text),
	}))
	return errors.Join(err, e.addOptions(j))
}

func (e *encoder) addOptions(j *Job) error {
	text, err := json.Marshal(j.Options)
	e.root.Mentions = append(e.root.Mentions, e.add(&entity{
		ID: optionsID, Type: "CreativeWork", Name: "The options of that request", About: refs{{requestID}}, EncodingFormat: "application/json", Text: string(text),
	}))
	return err
}

// Programs returns the steps of a task, or any other executable itself.
func Programs(executable ivoa.Executable) []ivoa.Executable {
	if task, is := executable.(*ivoa.Task); is {
		return task.Steps
	}
	return []ivoa.Executable{executable}
}

// digestCounts say how many programs have reported each digest of an image.
type digestCounts map[imageDigest]struct{ all, first int }

type imageDigest struct{ image, digest string }

func countDigests(jobs []*Job) digestCounts {
	counts := digestCounts{}
	for _, j := range jobs {
		for _, p := range j.Programs {
			for _, digest := range p.digests() {
				n := counts[imageDigest{p.Image, digest}]
				if n.all++; digest == p.Digest {
					n.first++
				}
				counts[imageDigest{p.Image, digest}] = n
			}
		}
	}
	return counts
}

// commonest picks one of a program's digests, so that all programs with the same image get the same.
func (c digestCounts) commonest(p Program) string {
	return slices.MaxFunc(p.digests(), func(a, b string) int {
		x, y := c[imageDigest{p.Image, a}], c[imageDigest{p.Image, b}]
		return cmp.Or(x.all-y.all, x.first-y.first, strings.Compare(a, b))
	})
}

func (p Program) digests() []string {
	if slices.Contains(p.RepoDigests, p.Digest) {
		return p.RepoDigests
	}
	return append([]string{p.Digest}, p.RepoDigests...)
}

func (e *encoder) pinImages(request *ivoa.ExecutionRequest, runs []*Job) (unpinned []string) {
	for i, program := range Programs(request.Executable) {
		var digests []string
		for _, run := range runs {
			if i < len(run.Programs) && run.Programs[i].Digest != "" {
				digests = append(digests, e.digests.commonest(run.Programs[i]))
			}
		}
		digests = slices.Compact(digests)
		container, _ := program.(*ivoa.DockerContainer)
		switch process, isProcess := program.(*ivoa.Process); {
		case isProcess && process.Installs() && haveSamePackages(runs):
			unpinned = append(unpinned, pinPackages(process, firstWithPackages(runs))...)
		case isProcess:
			unpinned = append(unpinned, "the site's installed software, since the job has no image")
		case len(digests) > 1:
			unpinned = append(unpinned, "the image, which had different digests in different runs")
		case len(digests) == 0:
			unpinned = append(unpinned, "the image, whose digest the site did not report")
		case container != nil && container.Image != nil && !slices.ContainsFunc(container.Image.Locations, hasDigest):
			container.Image.Digest = digests[0]
		}
	}
	return unpinned
}

func hasDigest(location string) bool { return strings.Contains(location, "@sha256:") }

func pinInputs(request *ivoa.ExecutionRequest, runs []*Job, array bool) (unpinned []string) {
	request.Pins = nil
	for _, run := range runs {
		for i, in := range run.Inputs {
			pin := ivoa.Pin{Input: int64(i + 1), Name: in.Name, SHA256: in.SHA256}
			if array {
				pin.Run = run.Run
			}
			if _, uploaded := in.Identifier.Upload(); uploaded || in.Job != "" { // neither can change
				continue
			}
			if in.SHA256 == "" {
				if pin.Listing = in.Listing; in.Listing == "" || !in.hasChecksums() {
					unpinned = append(unpinned, "the content of input "+in.Name+", which has no checksum")
				}
			}
			if pin.SHA256 != "" || pin.Listing != "" {
				request.Pins = append(request.Pins, pin)
			}
		}
	}
	return unpinned
}

func (in Input) hasChecksums() bool {
	return len(in.Checksums) > 0 || len(in.Files) > 0 && !slices.ContainsFunc(in.Files, func(f File) bool { return len(f.Checksums) == 0 })
}
