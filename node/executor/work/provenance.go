package work

import (
	"os"
	"strings"

	"starling/api/despatch"
)

// ImageFile, in an attempt's directory, has the image of the present run: a digest, or NAME@DIGEST. It is a file
// because a batch system pulls the image on another machine.
const ImageFile = "image.digest"

// NoteImage writes the ImageFile. The job runs without it, and its provenance then says that the digest is unknown.
func (d Dir) NoteImage(image string) { _ = os.WriteFile(d.Join(ImageFile), []byte(image), 0o600) }

// imageDigest reads the ImageFile; "" if there is no digest.
func (d Dir) imageDigest() string {
	text, _ := os.ReadFile(d.Join(ImageFile))
	if digest := string(text[strings.LastIndex(string(text), "@")+1:]); despatch.IsDigest(digest) {
		return digest
	}
	return ""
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
	for _, step := range a.Steps {
		if step.Image == "" {
			continue
		}
		if p.Images == nil {
			p.Images = map[string]string{}
		}
		p.Images[step.Action] = step.Image
	}
	return p
}
