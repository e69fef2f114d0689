package provenance

import (
	"context"
	"slices"
	"time"

	"starling/api/crate"
	"starling/federation/identity"
	"starling/node/store"
	"starling/node/worker"
)

// withArchives is the smallest limit of jobs for which a node also sends lists of archives. Runs are fetched with a
// limit of one, and would each bring the same list.
const withArchives = 2

// listTimeout bounds the hashing of uploads that the lister hasn't finished, for a peer that waits ten seconds.
const listTimeout = 5 * time.Second

// archiveLookup is the search for the lists that a job is the first to need.
type archiveLookup struct {
	job   *lookup
	keys  []store.ArchiveKey
	lists []*crate.Archive // nil where one wasn't found
}

// findArchives returns the lists of the jobs' uploads, the nearest jobs' first, up to so many bytes.
func (q *search) findArchives(ctx context.Context, room int) map[string]*crate.Archive {
	if q.localOnly {
		var cancel context.CancelFunc
		ctx, cancel = context.WithTimeout(ctx, listTimeout)
		defer cancel()
	}
	var wanted []*archiveLookup
	seen := map[store.ArchiveKey]bool{}
	for _, f := range q.found {
		w := &archiveLookup{job: f}
		for _, key := range store.ArchivesOf(f.Job) {
			if ownCopy := q.skipFinal && key.Site == string(q.Name); !seen[key] && !ownCopy { // the lister keeps this site's
				seen[key], w.keys = true, append(w.keys, key)
			}
		}
		if w.lists = make([]*crate.Archive, len(w.keys)); len(w.keys) > 0 {
			wanted = append(wanted, w)
		}
	}
	all := map[string]*crate.Archive{}
	q.archives = map[store.ArchiveKey]*crate.Archive{}
	for batch := range slices.Chunk(wanted, parallelJobs) {
		var calls worker.Group
		for _, w := range batch {
			calls.Go(func() { q.lookUpArchives(ctx, w, room) })
		}
		calls.Wait()
		for _, w := range batch {
			for i, key := range w.keys {
				if all[key.SHA256] != nil {
					continue
				}
				if room -= sizeOf(w.lists[i]); room < 0 {
					all[key.SHA256] = &crate.Archive{Unlisted: atLimit}
				} else if w.lists[i] != nil {
					all[key.SHA256], q.archives[key] = w.lists[i], w.lists[i]
				}
			}
		}
	}
	return all
}

// atLimit is compared with the text that other sites send, so it must be the same in all releases.
const atLimit = "the crate is at its limit"

func sizeOf(archive *crate.Archive) (size int) {
	if archive != nil {
		size = len(archive.Unlisted)
		for _, m := range archive.Members {
			size += m.Size()
		}
	}
	return size
}

// lookUpArchives ignores errors: the crate says which archives it doesn't list.
func (q *search) lookUpArchives(ctx context.Context, w *archiveLookup, room int) {
	var remote crate.Lineage
	mayAsk := !q.localOnly && w.job.from != "" && w.job.from != q.Name
	for i, key := range w.keys {
		if room < 0 {
			return
		}
		list := q.copiedArchives[key.SHA256]
		if list == nil {
			list, _ = q.localArchive(ctx, key)
		}
		if list == nil && mayAsk {
			remote, _ = q.fetch(ctx, w.job.from, w.job.id, withArchives)
			mayAsk = false
		}
		if list == nil {
			list = remote.Archives[key.SHA256]
		}
		w.lists[i], room = list, room-sizeOf(list)
	}
}

// saveArchives stores the lists of other sites for a job.
func (q *search) saveArchives(ctx context.Context, id identity.UUID) error {
	for key, list := range q.archives {
		if key.Site == string(q.Name) || list.Unlisted == atLimit {
			continue
		}
		if err := q.write(ctx, func(disk *store.Tx) error {
			if s, _ := disk.Session(id); s == nil { // it was erased meanwhile
				return nil
			}
			return disk.PutArchive(key, list, q.Now())
		}); err != nil {
			return err
		}
	}
	return nil
}
