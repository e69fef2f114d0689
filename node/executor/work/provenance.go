package work

import (
	"os"
	"slices"
	"strings"

	"starling/api/despatch"
)

// ImageFile, in an attempt's directory, has the image of the present run: lines of a digest, or NAME@DIGEST. It is a
// file because a batch system pulls the image on another machine.
const ImageFile = "image.digest"

// NoteImage writes the ImageFile: the image's digest, and then its RepoDigests. The job runs without the file, and its
// provenance then says that the digest is unknown.
func (d Dir) NoteImage(digests ...string) {
	_ = os.WriteFile(d.Join(ImageFile), []byte(strings.Join(digests, "\n")), 0o600)
}

// imageDigests reads the ImageFile; "" if there is no digest.
func (d Dir) imageDigests() (first string, repo []string) {
	text, _ := os.ReadFile(d.Join(ImageFile))
	for i, name := range strings.Fields(string(text)) {
		switch digest := name[strings.LastIndex(name, "@")+1:]; {
		case !despatch.IsDigest(digest):
		case i == 0:
			first = digest
		case len(repo) < despatch.MaxRepoDigests && !slices.Contains(repo, digest):
			repo = append(repo, digest)
		}
	}
	return first, repo
}

// noteInput records the checksum of what an action has fetched.
func (s *State) noteInput(action, sha256 string) {
	if s.Inputs == nil {
		s.Inputs = map[string]string{}
	}
	s.Inputs[action] = sha256
}

func (a *Attempt) provenance() despatch.Provenance {
	p := despatch.Provenance{Inputs: a.State.Inputs}
	a.describePackages(&p)
	for _, step := range a.Steps {
		if step.Image == "" {
			continue
		}
		if p.Images == nil {
			p.Images, p.RepoDigests = map[string]string{}, map[string][]string{}
		}
		if p.Images[step.Action] = step.Image; len(step.RepoDigests) > 0 {
			p.RepoDigests[step.Action] = step.RepoDigests
		}
	}
	return p
}
