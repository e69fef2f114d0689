package retention

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"

	"starling/accounting"
	"starling/accounting/archive"
	"starling/api/wire"
	"starling/federation/certificate"
	"starling/federation/identity"
	"starling/node/data/atomicfile"
	"starling/node/problem"
)

// DirectoryName is what an archive's directory is called. Periods have no plus sign.
func DirectoryName(period accounting.Period, part int) string {
	if part == 1 {
		return string(period)
	}
	return fmt.Sprintf("%s+%d", period, part)
}

func (svc *Service) directory(c accounting.Closing) string {
	return filepath.Join(svc.Archive.Dir, DirectoryName(c.Period, c.Part))
}

func readManifest(dir string) (archive.Manifest, error) {
	path := filepath.Join(dir, archive.ManifestFile)
	text, err := os.ReadFile(path)
	if err != nil {
		return archive.Manifest{}, err
	}
	m, err := archive.DecodeManifest(text)
	if err != nil {
		return m, fmt.Errorf("%s: %w", path, err)
	}
	return m, nil
}

func writeManifest(dir string, m archive.Manifest) error {
	text, err := m.Encode()
	if err != nil {
		return err
	}
	return atomicfile.Write(filepath.Join(dir, archive.ManifestFile), text, 0o600)
}

// Verify checks the archive in a directory. Authorities, in PEM, are trusted instead of those that its manifest names.
func Verify(dir, authorities string) (archive.Verdict, error) {
	m, err := readManifest(dir)
	if err != nil {
		return archive.Verdict{}, err
	}
	if authorities != "" {
		m.Authorities = authorities
	}
	file, err := os.Open(filepath.Join(dir, archive.AttemptsFile))
	if err != nil {
		return archive.Verdict{}, err
	}
	defer file.Close()
	info, err := file.Stat()
	if err != nil {
		return archive.Verdict{}, err
	}
	verdict, err := archive.Verify(m, file, info.Size(), certificate.NodeOf)
	if err != nil {
		return verdict, fmt.Errorf("%s%c%w", dir, filepath.Separator, err)
	}
	return verdict, nil
}

// addSignatures brings the manifest of this node's archive up to date. An archive that was moved away is left alone.
func (svc *Service) addSignatures(c accounting.Closing) error {
	dir := svc.directory(c)
	m, err := readManifest(dir)
	if errors.Is(err, fs.ErrNotExist) || err == nil && (m.Began != c.Began || len(m.Signatures) == len(c.Signatures)) {
		return nil
	}
	if err != nil {
		return err
	}
	m.SetSignatures(c.Signatures)
	return writeManifest(dir, m)
}

// OpenArchive opens a file of an archive that this node has signed.
func (svc *Service) OpenArchive(ctx context.Context, caller identity.Caller, period accounting.Period, part int, name string) (*os.File, error) {
	list, err := svc.Archives(ctx, caller, period)
	if err != nil {
		return nil, err
	}
	i := slices.IndexFunc(list, func(a wire.Archive) bool { return a.Period == period && a.Part == part })
	if i < 0 || name != archive.AttemptsFile && name != archive.ManifestFile {
		return nil, problem.New(problem.CodeNotFound, "there is no such archive file")
	}
	a := list[i]
	if a.Directory == "" {
		return nil, problem.OfNode(problem.CodeNotFound, "has not signed that archive, and has no copy; starling archives shows which nodes have")
	}
	if err := svc.addSignatures(a.Closing); err != nil {
		return nil, err
	}
	file, err := os.Open(filepath.Join(a.Directory, name))
	if errors.Is(err, fs.ErrNotExist) {
		return nil, problem.New(problem.CodeGone, "the archive was moved away from %s; starling archives shows which other nodes have signed it", a.Directory)
	}
	return file, err
}
