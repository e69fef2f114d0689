package filestore

import (
	"context"
	"net/http"
	"strings"

	"github.com/minio/minio-go/v7"
	"golang.org/x/sys/unix"

	"starling/node/worker"
)

// maxLookups bounds the concurrent requests of checkPlace. Most paths then cost one round trip.
const maxLookups = 8

// checkPlace refuses a path that would give a file and a directory of a store the same name. S3 accepts both keys, but
// the file then hides the directory's content from listings. A directory's path ends with a slash.
func (b *Bucket) checkPlace(ctx context.Context, at string) error {
	if b.public != "" { // nobody lists it through this node
		return nil
	}
	var lookups worker.Group
	lookups.SetLimit(maxLookups)
	for i := range len(at) {
		if at[i] != '/' {
			continue
		}
		lookups.Try(func() error {
			_, err := b.core.StatObject(ctx, b.name, b.prefix+at[:i], minio.StatObjectOptions{})
			if err == nil {
				return failure(at, unix.ENOTDIR)
			}
			return b.lookupFailure(at, err)
		})
	}
	if !strings.HasSuffix(at, "/") {
		lookups.Try(func() error {
			isDirectory, err := b.holds(ctx, b.prefix+at+"/")
			if isDirectory {
				return failure(at, unix.EISDIR)
			}
			return b.lookupFailure(at, err)
		})
	}
	return lookups.Wait()
}

// lookupFailure ignores a refusal, since the site's key may be allowed only to write.
func (b *Bucket) lookupFailure(at string, err error) error {
	if absent(err) || minio.ToErrorResponse(err).StatusCode == http.StatusForbidden {
		return nil
	}
	return b.failure(at, err)
}
