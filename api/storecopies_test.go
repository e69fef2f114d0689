package api

import (
	"context"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/assert"

	"starling/api/ivoa"
	"starling/federation/identity"
	"starling/node/filestore"
)

// slowSources take a minute to say what is at a path.
type slowSources struct{ *filestore.Service }

type slowStore struct{ filestore.Store }

func (s slowSources) OpenDirectly(caller identity.Caller, at ivoa.Stored, want filestore.Access) (filestore.Store, error) {
	store, err := s.Service.OpenDirectly(caller, at, want)
	if want == filestore.ToRead {
		store = slowStore{store}
	}
	return store, err
}

func (s slowStore) Stat(ctx context.Context, path string) (filestore.Info, error) {
	time.Sleep(time.Minute)
	return s.Store.Stat(ctx, path)
}

func TestALongCopyIsNeverSilentAndStillSaysHowItEnded(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		kth := newWorld(t, func(o *Options) { o.Stores = slowSources{homesAt(t, "kth")} })
		kth.put("/home/a", "text")
		for source, want := range map[string]string{"a": `{"files":1,"bytes":4}`, "none": `{"files":0,"bytes":0,"error":"there is no \"none\""}`} {
			answer := plainText(t, kth.post("/store-copies?to=starling://kth/home/b&from=starling://kth/home/"+source, ""))
			assert.True(t, strings.HasPrefix(answer, strings.Repeat(" ", 11)), "%q", answer)
			assert.JSONEq(t, want, answer)
		}
	})
}

func TestALongManifestIsNeverSilentAndStillSaysHowItEnded(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		kth := newWorld(t, func(o *Options) { o.Stores = slowSources{homesAt(t, "kth")} })
		kth.put("/home/a", "text")
		answers := map[string]string{"a": `f 644 \S+ 4 [0-9a-f]{64} 0 a\n`, "none": `!there is no "none"`}
		for name, want := range answers {
			answer := plainText(t, kth.get("/stores/home/files/"+name+"?view=manifest&heartbeat=true"))
			assert.Regexp(t, "^ {11,}"+want+"$", answer)
		}
	})
}

// slowTargets take a minute to find room for a file.
type slowTargets struct {
	*filestore.Service
	dir string
}

func (s slowTargets) OpenDirectly(identity.Caller, ivoa.Stored, filestore.Access) (filestore.Store, error) {
	return &filestore.Tree{Dir: s.dir, Take: func(int64, int64) error { time.Sleep(time.Minute); return nil }}, nil
}

func TestALongLookAtAnUploadIsNeverSilent(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		kth := newWorld(t, func(o *Options) { o.Stores = slowTargets{homesAt(t, "kth"), t.TempDir()} })
		sum := strings.Repeat("0", 64)
		answer := plainText(t, kth.post("/stores/home/files/a?heartbeat=true&bytes=9&sha256="+sum, ""))
		assert.Regexp(t, `^ {11,}{"bytes":0}`, answer)
	})
}
