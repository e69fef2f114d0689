package work

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"path"
	"path/filepath"
	"sync"
	"sync/atomic"
	"time"

	"starling/api/despatch"
	"starling/api/ivoa"
	"starling/node/data/transfer"
	"starling/node/executor"
)

// inputs is an action that stages data. Its files may be fetched in parallel.
type inputs struct {
	*Attempt
	action          string
	dataset         bool // it has several files
	began, reported time.Time
	repeated        atomic.Bool // an outage has cut a transfer short, and kept it from removing its file

	mu        sync.Mutex // guards the attempt's state, and what follows
	reserved  int64      // bytes of the files that are on their way
	unchecked int        // files without a checksum
	noted     int        // lines of the log
}

// stage fetches a data resource, unless the program was started before a restart.
func (a *Attempt) stage(ctx context.Context, id string, s *despatch.Stage) (*despatch.Completion, error) {
	if a.State.Run {
		return nil, nil
	}
	if s.Location == "" && s.Files == 0 {
		return Failure(executor.CodeUnsupported, false, fmt.Errorf("data resource %q of kind %s has no location to fetch it from", s.Name, s.Kind)), nil
	}
	if _, unusable := bearerOf(s.Authorization); unusable != nil {
		return unusable, nil
	}
	if !a.State.saved { // once is enough, since the executor's next life fetches all inputs anew
		if err := a.Keep(); err != nil {
			return Failure(executor.CodeInternal, true, err), nil
		}
	}
	in := &inputs{Attempt: a, action: id, dataset: s.Files > 0, began: time.Now()}
	var err error
	switch {
	case s.Layer:
		err = in.addLayer(ctx, s)
	case s.Files > 0:
		err = in.stageDataset(ctx, s)
	default:
		err = in.stageFile(ctx, s, func(have, total int64) {
			switch {
			case !in.reportDue():
			case total > 0:
				a.Report.Progress(id, float64(have)/float64(total), fmt.Sprintf("%d of %d bytes", have, total))
			case have > 0:
				a.Report.Progress(id, 0, fmt.Sprintf("%d bytes", have))
			}
		})
	}
	if err == nil {
		_, err = executor.AwaitDirectory(ctx)
	}
	if err == nil && in.repeated.Load() {
		err = transfer.RemovePartial(a.Dir.Work())
	}
	if err == nil && id == a.lastStage() {
		err = a.completeInputs(ctx)
	}
	if errors.Is(err, executor.ErrDetached) {
		return nil, executor.ErrDetached
	}
	if ctx.Err() != nil {
		return Stopped(ctx)
	}
	if err != nil {
		return Failure(stagingCode(err), transfer.Retryable(err) || errors.Is(err, transfer.ErrExpired) || errors.Is(err, errReplaced), err), nil
	}
	if s.Files > 0 && in.unchecked > 0 {
		a.Report.Log(id, fmt.Sprintf("%d of %d files have no checksum to compare with", in.unchecked, s.Files))
	}
	return nil, nil
}

// reportDue paces the reports of progress, each of which goes into the history: every second at first,
// every two minutes in a long transfer.
func (in *inputs) reportDue() bool {
	now := time.Now()
	if now.Sub(in.reported) < min(max(time.Second, now.Sub(in.began)/20), 2*time.Minute) {
		return false
	}
	in.reported = now
	return true
}

// stageFile mounts or fetches one file, or a directory of a store. If the chosen copy fails, the others are tried.
func (in *inputs) stageFile(ctx context.Context, s *despatch.Stage, progress func(have, total int64)) error {
	if _, err := executor.AwaitDirectory(ctx); err != nil {
		return err
	}
	in.awaitParts(ctx, s.InPlace)
	where, name, err := in.destination(s)
	if err != nil {
		return transfer.Permanent(err)
	}
	r := transfer.Request{Name: name, Dir: filepath.Join(in.Dir.Work(), where), SHA256: s.SHA256, Checksums: s.Checksums, Bytes: s.Bytes, Progress: progress}
	var failures []error
	writable := in.Mounts.inCopy(where)
	if s.InPlace != nil && !writable {
		if err = in.place(ctx, s, in.from(r, s, 0), where); err == nil {
			return nil
		}
		if !errors.As(err, new(*transfer.Error)) { // else fetching it fails, too, and says why
			failures = append(failures, transfer.Permanent(fmt.Errorf("%s can't be read in place: %w", name, err)))
		}
	}
	defer in.reserve(&r)()
	if s.InPlace != nil && writable && in.clone(ctx, s, in.from(r, s, 0)) == nil { // else it is fetched, which says what is wrong
		return nil
	}
	for replica := 0; replica <= len(s.Replicas) && ctx.Err() == nil; replica++ {
		got, err := in.fetch(ctx, s, in.from(r, s, replica), where)
		if err == nil {
			return in.arrived(s, got, failures)
		}
		if failures = append(failures, err); stagingCode(err) == executor.CodeSpace {
			break
		}
	}
	return cmp.Or(transfer.AllFailed(failures), ctx.Err())
}

// destination is the directory of a file, relative to the work directory, and its name there.
func (in *inputs) destination(s *despatch.Stage) (where, name string, err error) {
	if s.File != "" && !ivoa.IsFileName(s.File) {
		return "", "", fmt.Errorf("%.100q is not a valid name for a file", s.File)
	}
	if where = "."; s.Path != "" {
		if where, err = relative(s.Path); err != nil {
			return "", "", err
		}
	}
	if link := in.Dir.link(where); link != "" { // of what was unpacked before
		return "", "", fmt.Errorf("nothing can be put into /%s: /%s is a link", where, link)
	}
	if err := in.checkDirectory(where); err != nil {
		return "", "", err
	}
	if name, err = transfer.NameOf(transfer.Request{URL: s.Location, Name: s.File}); err != nil || s.Unpack {
		return where, name, err
	}
	in.mu.Lock()
	defer in.mu.Unlock()
	if in.taken[path.Join(where, name)] && s.Listing != "" {
		return "", "", fmt.Errorf("two inputs would both be at /%s: mount one of them at another path", path.Join(where, name))
	}
	in.taken[path.Join(where, name)] = true
	return where, name, nil
}

// from directs a request to a copy of a file: 0 is the chosen one, the others are its replicas.
func (in *inputs) from(r transfer.Request, s *despatch.Stage, replica int) transfer.Request {
	at := replicaOf(s, replica)
	r.URL, r.Here = at.Location, s.Here && replica == 0
	r.Bearer, _ = bearerOf(at.Authorization) // without a token, the server says that it wants one
	if s.Listing == "" {
		return r
	}
	r.Renew = func(ctx context.Context) (transfer.Bearer, error) {
		page, err := in.listing(ctx, s.Listing)
		if err != nil || len(page.Files) == 0 {
			return r.Bearer, err
		}
		fresh, _ := bearerOf(replicaOf(&page.Files[0], replica).Authorization)
		return fresh, nil
	}
	return r
}

func replicaOf(s *despatch.Stage, n int) despatch.Replica {
	if n == 0 || n > len(s.Replicas) {
		return despatch.Replica{Location: s.Location, Authorization: s.Authorization}
	}
	return s.Replicas[n-1]
}

// reserve limits a request to the storage that other files leave, and keeps its own size from them.
func (in *inputs) reserve(r *transfer.Request) (release func()) {
	in.mu.Lock()
	defer in.mu.Unlock()
	r.Limit = max(1, in.room()-in.reserved)
	in.reserved += r.Bytes
	return func() {
		in.mu.Lock()
		defer in.mu.Unlock()
		in.reserved -= r.Bytes
	}
}

// maxNoted is how many files of a dataset get a line of the log.
const maxNoted = 10

// arrived records a file that was fetched, and tells what was tried before.
func (in *inputs) arrived(s *despatch.Stage, got transfer.Result, failures []error) error {
	name, err := filepath.Rel(in.Dir.Work(), got.Path)
	if err == nil && !s.Unpack && isProgram(got.Path) {
		err = os.Chmod(got.Path, 0o755)
	}
	if err != nil {
		return transfer.Permanent(err)
	}
	in.mu.Lock()
	defer in.mu.Unlock()
	if len(failures) > 0 && in.noted < maxNoted {
		in.noted++
		in.Report.Log(in.action, fmt.Sprintf("%s was copied from another location: %v", path.Base(name), transfer.AllFailed(failures)))
	}
	if !got.Checked {
		if in.unchecked++; in.unchecked == 1 {
			in.Report.Log(in.action, fmt.Sprintf("%s has no checksum to compare with; its SHA-256 is %s", path.Base(name), got.SHA256))
		}
	}
	in.State.BytesStaged += got.Bytes
	if !in.dataset && got.SHA256 != "" {
		in.State.noteInput(in.action, got.SHA256)
	}
	if s.Unpack {
		return nil
	}
	in.State.Staged = append(in.State.Staged, name)
	if s.Mode == despatch.ReadWrite {
		if in.State.Sums == nil {
			in.State.Sums = map[string]string{}
		}
		in.State.Sums[name] = got.SHA256
	}
	return nil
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
		return transfer.Bearer{}, Failure(executor.CodeUnsupported, false, fmt.Errorf("this executor can't fetch data that need the authorization scheme %q", a.Scheme))
	case a.Token.IsZero():
		return transfer.Bearer{}, Failure(executor.CodeStaging, true, errors.New("the executor has no token for the data: it was restarted, or it doesn't use the node's https URL"))
	}
	return transfer.Bearer{Token: a.Token.Secret, Expires: a.Expires}, nil
}

// stagingCode is the code of data that couldn't be staged.
func stagingCode(err error) int {
	if isDiskFull(err) {
		return executor.CodeSpace
	}
	return executor.CodeStaging
}
