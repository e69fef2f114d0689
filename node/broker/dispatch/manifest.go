package dispatch

import (
	"errors"
	"fmt"
	"os"
	"path"
	"strings"

	"starling/api/despatch"
	"starling/api/ivoa"
	"starling/federation/identity"
	"starling/node/broker/request"
	"starling/node/data/blob"
	"starling/node/data/tree"
	"starling/node/owner"
	"starling/node/problem"
	"starling/node/store"
)

// maxPlaces bounds the places of a manifest: a session has fewer volumes.
const maxPlaces = 256

// readManifest checks the manifest of a completion, and counts its entries; nil: there is none.
func (svc *Service) readManifest(caller identity.Caller, ref identity.UUID, m *despatch.Manifest) (*store.Results, error) {
	if m == nil {
		return nil, nil
	}
	attempt, err := svc.attemptKept(caller, ref)
	if err != nil || attempt.Completion != "" {
		return nil, err
	}
	results := &store.Results{Manifest: *m}
	if m.File.Location != "" && !attempt.InArea() { // its files are kept elsewhere
		return results, nil
	}
	results.Totals, err = svc.checkManifest(ref, attempt, m)
	if err := owner.Doubt(nil, err); problem.Is(err, problem.CodeUnavailable) {
		return nil, err
	} else if err != nil {
		return nil, &problem.Problem{Code: problem.CodeInvalid, Field: "/manifest", Detail: fmt.Sprintf("the manifest can't be used: %v", err)}
	}
	return results, nil
}

func (svc *Service) checkManifest(ref identity.UUID, attempt store.AttemptRef, m *despatch.Manifest) (totals tree.Totals, err error) {
	if len(m.Places) > maxPlaces {
		return totals, fmt.Errorf("it has more than %d places", maxPlaces)
	}
	var file *os.File
	if attempt.InArea() {
		file, err = svc.OpenLocation(svc.Believed(attempt, m.File.Location))
	} else {
		file, err = svc.openReceived(ref, despatch.RoleManifest, &m.File)
	}
	if err != nil {
		return totals, err
	}
	defer file.Close()
	if totals, err = (tree.Manifest{File: file, Size: m.File.Bytes}).Check(); err != nil || attempt.InArea() {
		return totals, err
	}
	pack, err := svc.openReceived(ref, despatch.RolePack, m.Pack)
	if err != nil {
		return totals, err
	}
	if m.Pack.Bytes != totals.Packed {
		err = fmt.Errorf("the pack has %d bytes, but its files add up to %d", m.Pack.Bytes, totals.Packed)
	}
	return totals, errors.Join(err, pack.Close())
}

// openReceived opens a file that was sent whole, with the size that is claimed for it.
func (svc *Service) openReceived(ref identity.UUID, role string, f *despatch.File) (*os.File, error) {
	missing := fmt.Errorf("send the file with role=%s, its size and its checksum before the completion", role)
	if f == nil || f.Role != role || svc.Uploads == nil || !tree.IsChecksum(f.SHA256) {
		return nil, missing
	}
	file, err := svc.Uploads.Open(blob.File{Attempt: ref, Role: role, Name: f.Name}, f.SHA256)
	if err != nil {
		return nil, missing
	}
	if info, err := file.Stat(); err != nil || info.Size() != f.Bytes {
		return nil, errors.Join(missing, file.Close())
	}
	return file, nil
}

// delivered are the paths of a session below which all is sent on that a request's results match.
func delivered(asked *ivoa.ExecutionRequest) (paths []string) {
	for _, s := range request.Sendings(asked) {
		at := s.Path
		if wild := strings.IndexAny(at, "*?["); wild >= 0 && !s.Literal {
			at, _ = path.Split(at[:wild])
		}
		paths = append(paths, at)
	}
	return paths
}
