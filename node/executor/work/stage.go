package work

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"syscall"

	"starling/api/despatch"
	"starling/api/ivoa"
	"starling/node/data/transfer"
	"starling/node/executor"
)

// stage fetches a data resource, unless an earlier life has come further.
func (a *Attempt) stage(ctx context.Context, id string, s *despatch.Stage) (*despatch.Completion, error) {
	if a.State.Run {
		return nil, nil
	}
	if s.Location == "" {
		return Failure(executor.CodeUnsupported, false, fmt.Errorf("data resource %q of kind %s has no location to fetch it from", s.Name, s.Kind)), nil
	}
	bearer, unusable := bearerOf(s.Authorization)
	if unusable != nil {
		return unusable, nil
	}
	if s.File != "" && !ivoa.IsFileName(s.File) {
		return Failure(executor.CodeStaging, false, fmt.Errorf("%.100q is no name for a file", s.File)), nil
	}
	where := "."
	if s.Path != "" {
		var err error
		if where, err = relative(s.Path); err != nil {
			return Failure(executor.CodeStaging, false, err), nil
		}
	}
	if err := a.Keep(); err != nil {
		return Failure(executor.CodeInternal, true, err), nil
	}
	got, err := a.fetch(ctx, s, transfer.Request{
		URL:    s.Location,
		Name:   s.File,
		Dir:    filepath.Join(a.Dir.Work(), where),
		SHA256: s.SHA256, Checksums: s.Checksums,
		Bytes:  s.Bytes,
		Limit:  a.room(),
		Bearer: bearer,
		Progress: func(have, total int64) {
			if total > 0 {
				a.Report.Progress(id, float64(have)/float64(total), fmt.Sprintf("%d of %d bytes", have, total))
			}
		},
	}, where)
	if ctx.Err() != nil {
		return Stopped(ctx)
	}
	if err != nil {
		return Failure(stagingCode(err), transfer.Retryable(err) || errors.Is(err, transfer.ErrExpired) || errors.Is(err, errReplaced), err), nil
	}
	if !got.Checked {
		a.Report.Log(id, fmt.Sprintf("%s has no checksum to compare with; its SHA-256 is %s", filepath.Base(got.Path), got.SHA256))
	}
	name, err := filepath.Rel(a.Dir.Work(), got.Path)
	if err != nil {
		return Failure(executor.CodeInternal, false, err), nil
	}
	if s.Unpack {
		a.State.BytesStaged += got.Bytes
		return nil, nil
	}
	if isProgram(got.Path) {
		if err := os.Chmod(got.Path, 0o755); err != nil {
			return Failure(executor.CodeInternal, false, err), nil
		}
	}
	a.State.Staged = append(a.State.Staged, name)
	if s.Mode == despatch.ReadWrite {
		if a.State.Sums == nil {
			a.State.Sums = map[string]string{}
		}
		a.State.Sums[name] = got.SHA256
	}
	a.State.BytesStaged += got.Bytes
	return nil, nil
}

// isProgram reports whether a file is one that the system can run: a script that names
// its interpreter, or machine code.
func isProgram(path string) bool {
	file, err := os.Open(path)
	if err != nil {
		return false
	}
	defer file.Close()
	var magic [4]byte
	n, _ := io.ReadFull(file, magic[:])
	return n >= 2 && string(magic[:2]) == "#!" || string(magic[:]) == "\x7fELF"
}

// bearerOf is the token that an action has for its data's server, or why it can't
// be used.
func bearerOf(a *despatch.Authorization) (transfer.Bearer, *despatch.Completion) {
	switch {
	case a == nil:
		return transfer.Bearer{}, nil
	case a.Scheme != despatch.SchemeBearer:
		return transfer.Bearer{}, Failure(executor.CodeUnsupported, false, fmt.Errorf("this executor can't fetch data that need an authorization of scheme %q", a.Scheme))
	case a.Token.IsZero():
		return transfer.Bearer{}, Failure(executor.CodeStaging, true, errors.New("the executor has no token for the data: it was restarted, or it doesn't use the node's https URL"))
	}
	return transfer.Bearer{Token: a.Token.Secret, Expires: a.Expires}, nil
}

// stagingCode is the code of data that couldn't be staged.
func stagingCode(err error) int {
	if errors.Is(err, syscall.ENOSPC) || errors.Is(err, syscall.EDQUOT) {
		return executor.CodeSpace
	}
	return executor.CodeStaging
}
