package retention

import (
	"bufio"
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"sync/atomic"

	"starling/accounting"
	"starling/accounting/archive"
	"starling/accounting/ledger"
	"starling/node/data/atomicfile"
)

// A job is an order to write and sign an archive. It is kept in memory only: after a restart, the operator orders it again.
type job struct {
	closing accounting.Closing
	written atomic.Int64
	failure string // guarded by Service.mu
}

func (svc *Service) addJob(c accounting.Closing) {
	svc.mu.Lock()
	defer svc.mu.Unlock()
	if j := svc.jobs[c.Period]; j == nil || j.failure != "" || j.closing.Began != c.Began {
		svc.jobs[c.Period] = &job{closing: c}
	}
	svc.worker.Add(archiving)
}

func (svc *Service) runJobs(ctx context.Context) {
	svc.mu.Lock()
	jobs := slices.DeleteFunc(slices.Collect(maps.Values(svc.jobs)), func(j *job) bool { return j.failure != "" })
	svc.mu.Unlock()
	for _, j := range jobs {
		err := svc.writeAndSign(ctx, j)
		svc.mu.Lock()
		if err != nil {
			j.failure = err.Error()
			svc.Log.Error("an archive was not signed", "period", j.closing.Period, "error", err)
		} else if svc.jobs[j.closing.Period] == j {
			delete(svc.jobs, j.closing.Period)
		}
		svc.mu.Unlock()
	}
}

// writeAndSign signs only what it has flushed to the disk and read back: the signature lets the attempts be deleted.
func (svc *Service) writeAndSign(ctx context.Context, j *job) error {
	key, err := svc.signingKey()
	if err != nil {
		return err
	}
	c, dir := j.closing, svc.directory(j.closing)
	if err := svc.makeRoom(c); err != nil {
		return err
	}
	path := filepath.Join(dir, archive.AttemptsFile)
	signature := accounting.Signature{Node: svc.site(), Certificate: key.certificate, Authority: key.issuer}
	if c.Seal, signature.File, err = svc.writeAttempts(ctx, j, path); err != nil {
		return errors.Join(fmt.Errorf("write %s: %w", path, err), os.RemoveAll(dir))
	}
	manifest := archive.NewManifest(c, key.authorities)
	signature.Time = accounting.Instant(svc.Now())
	if signature, err = manifest.Sign(rand.Reader, key.signer, signature); err != nil {
		return fmt.Errorf("sign: %w", err)
	}
	manifest.Signatures = []accounting.Signature{signature}
	if err := writeManifest(dir, manifest); err != nil {
		return err
	}
	if _, err := Verify(dir, ""); err != nil {
		return err
	}
	sign := accounting.SignClosing{Period: c.Period, Began: c.Began, Seal: c.Seal, Signature: signature}
	if err := svc.Record.View(ctx, func(view accounting.View) error {
		_, err := ledger.Try(view, sign)
		return err
	}); err != nil {
		return err
	}
	delete(svc.manifests, dir)
	return svc.commit(ctx, sign)
}

// makeRoom makes an archive's directory. What is there already, as of a closing that was cancelled or of a
// record that was restored, is put aside: it may be somebody's only copy.
func (svc *Service) makeRoom(c accounting.Closing) error {
	dir := svc.directory(c)
	if _, err := os.Stat(filepath.Join(dir, archive.ManifestFile)); err == nil {
		if err := os.Rename(dir, fmt.Sprintf("%s.replaced-%d", dir, svc.Now())); err != nil {
			return err
		}
	}
	if err := os.MkdirAll(dir, 0o700); err != nil {
		return err
	}
	return errors.Join(atomicfile.SyncDirectory(svc.Archive.Dir), atomicfile.SyncDirectory(filepath.Dir(svc.Archive.Dir)))
}

// attemptsPerView bounds what is read, and held in memory, at once. An attempt can have thousands of updates.
const attemptsPerView = 200

func (svc *Service) writeAttempts(ctx context.Context, j *job, path string) (seal accounting.Seal, sha256 string, err error) {
	file, err := os.OpenFile(path, os.O_WRONLY|os.O_CREATE|os.O_TRUNC, 0o600)
	if err != nil {
		return seal, sha256, err
	}
	defer func() { err = errors.Join(err, file.Close()) }()
	buffered := bufio.NewWriter(file)
	w := archive.NewWriter(buffered)
	for cursor, more := accounting.Cursor(""), true; more; more = cursor != "" {
		var page []accounting.ArchivedAttempt
		if err := svc.Record.View(ctx, func(view accounting.View) (err error) {
			page, cursor, err = ledger.ClosingAttempts(view, j.closing.Period, cursor, attemptsPerView)
			return err
		}); err != nil {
			return seal, sha256, err
		}
		if err := w.Write(page); err != nil {
			return seal, sha256, err
		}
		j.written.Add(int64(len(page)))
	}
	if seal, sha256, err = w.Close(); err != nil {
		return seal, sha256, err
	}
	return seal, sha256, errors.Join(buffered.Flush(), file.Sync())
}
