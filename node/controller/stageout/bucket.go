package stageout

import (
	"context"
	"net/url"
	"strings"
	"sync"

	"starling/api/ivoa"
	"starling/node/broker/request"
	"starling/node/data/tree"
	"starling/node/filestore"
	"starling/node/problem"
)

// buckets are those without a key that a round has written to, by where they are.
type buckets struct {
	mu   sync.Mutex
	open map[string]*filestore.Bucket
}

// toBucket writes a file or an empty directory to a bucket that is no store of this site, as anybody
// may who has no key.
func (s *sender) toBucket(ctx context.Context, location ivoa.Location, f source) error {
	u, err := url.Parse(strings.TrimPrefix(location.Unredacted(), request.SchemeS3))
	if err != nil || u.Scheme == "s3" {
		return problem.New(problem.CodeNotFound, "%s: this site has no store in that bucket", location)
	}
	name, key, _ := strings.Cut(strings.TrimPrefix(u.Path, "/"), "/")
	bucket, err := s.buckets.in(s.Service, u.Scheme+"://"+u.Host, name)
	if err != nil {
		return problem.New(problem.CodeInvalid, "%s: %v", location, err)
	}
	if f.Kind == tree.Directory {
		return bucket.MakeDirectory(ctx, key)
	}
	body, err := f.body(nil)
	if err != nil {
		return err
	}
	defer body.Close()
	written, err := bucket.Write(ctx, key, body, f.Size)
	if err != nil {
		return err
	}
	if info, err := bucket.Stat(ctx, key); err == nil && info.Bytes != f.Size || written.Bytes != f.Size {
		return &damaged{u.Host + " stored only part of the file"}
	}
	return nil
}

func (b *buckets) in(svc *Service, endpoint, name string) (*filestore.Bucket, error) {
	b.mu.Lock()
	defer b.mu.Unlock()
	if bucket := b.open[endpoint+"/"+name]; bucket != nil {
		return bucket, nil
	}
	bucket, err := filestore.OpenPublic(endpoint, name, svc.client.Transport)
	if err != nil {
		return nil, err
	}
	if b.open == nil {
		b.open = map[string]*filestore.Bucket{}
	}
	b.open[endpoint+"/"+name] = bucket
	return bucket, nil
}
