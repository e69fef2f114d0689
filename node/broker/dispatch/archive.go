package dispatch

import (
	"archive/tar"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"io"
	"strings"

	"starling/api/despatch"
	"starling/node/problem"
)

// unpack hands on the files of an archive, one at a time, each with its checksum. It
// returns how many there were and what they have in all. What came before an error stays.
func unpack(body io.Reader, put func(f despatch.File, content string) error) (received despatch.Received, err error) {
	invalid := func(format string, values ...any) error {
		return &problem.Problem{Code: problem.CodeInvalid, Detail: fmt.Sprintf(format, values...)}
	}
	for archive := tar.NewReader(body); ; {
		header, err := archive.Next()
		if errors.Is(err, io.EOF) {
			return received, nil
		}
		if err != nil {
			return received, invalid("the body is not a tar archive, or is truncated after %d files: %v", received.Files, err)
		}
		f := despatch.File{Name: strings.TrimPrefix(header.Name, "./"), Bytes: header.Size}
		if header.Typeflag == tar.TypeDir {
			continue
		}
		if header.Typeflag != tar.TypeReg {
			return received, invalid("%.200q is not a plain file: archives hold only plain files and directories, and no links", f.Name)
		}
		if err := f.Check(); err != nil {
			return received, invalid("%.200q can't be taken: %v", f.Name, err)
		}
		if header.Size > despatch.MaxArchivedFile {
			return received, problem.New(problem.CodeTooLarge, "%.200q has %d bytes; files of more than %d bytes must be sent separately", f.Name, header.Size, despatch.MaxArchivedFile)
		}
		if received.Files == despatch.MaxArchived {
			return received, problem.New(problem.CodeTooLarge, "the archive has more than %d files; send the rest in another", despatch.MaxArchived)
		}
		content, err := io.ReadAll(archive)
		if err != nil {
			return received, invalid("the archive is truncated in %.200q: %v", f.Name, err)
		}
		sum := sha256.Sum256(content)
		f.SHA256 = hex.EncodeToString(sum[:])
		if err := put(f, string(content)); err != nil {
			return received, err
		}
		received.Files++
		received.Bytes += f.Bytes
	}
}
