package work

import (
	"encoding/json/v2"
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strconv"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"starling/api/despatch"
	"starling/federation/identity"
	"starling/node/data/transfer"
)

// performDataset stages a dataset whose node lists one file a page, and whose storage is a handler.
func performDataset(t *testing.T, files int, file func(storage string, n int) despatch.Stage, storage http.HandlerFunc, program func(*Attempt)) despatch.Completion {
	server := httptest.NewServer(storage)
	defer server.Close()
	var node *httptest.Server
	node = httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		n, _ := strconv.Atoi(r.URL.Path[1:])
		page := despatch.Listing{Files: []despatch.Stage{file(server.URL, n)}}
		page.Files[0].Path, page.Files[0].Listing = "/in", node.URL+r.URL.Path
		if n+1 < files {
			page.Next = fmt.Sprint(node.URL, "/", n+1)
		}
		page.ShowTokens()
		assert.NoError(t, json.MarshalWrite(w, page))
	}))
	defer node.Close()
	stager := transfer.New(transfer.Options{AllowPrivate: true, Node: node.Client().Do})
	defer stager.Close()
	d := staging("", nil)
	d.Sequence[0].Stage.Files, d.Sequence[0].Stage.Listing = files, node.URL+"/0"
	return perform(t, newArea(t, func(o *Options) { o.Stager = stager }), d, program)
}

func numbered(storage string, n int) despatch.Stage {
	return despatch.Stage{Location: fmt.Sprint(storage, "/", n)}
}

func TestTheFilesOfADatasetAreFetchedInParallel(t *testing.T) {
	var all sync.WaitGroup
	all.Add(parallelFiles)
	done := performDataset(t, parallelFiles, numbered, func(w http.ResponseWriter, r *http.Request) {
		all.Done()
		all.Wait() // nobody is answered before all have asked
		fmt.Fprint(w, r.URL.Path)
	}, func(a *Attempt) {
		text, err := os.ReadFile(filepath.Join(a.Dir.Work(), "in/7"))
		require.NoError(t, err)
		assert.Equal(t, "/7", string(text))
	})
	assert.Equal(t, despatch.Completed, done.Outcome)
}

func TestATokenThatExpiresDuringATransferIsRenewed(t *testing.T) {
	var listed atomic.Int64
	done := performDataset(t, 1, func(storage string, n int) despatch.Stage {
		s, token, expires := numbered(storage, n), "fresh", time.Now().Add(time.Hour)
		if listed.Add(1) == 1 {
			token, expires = "expired", time.Now()
		}
		s.Authorization = &despatch.Authorization{Scheme: despatch.SchemeBearer, Token: despatch.NewToken(identity.NewSecret(token)), Expires: expires}
		return s
	}, func(w http.ResponseWriter, r *http.Request) {
		if r.Header.Get("Authorization") != "Bearer fresh" {
			w.WriteHeader(http.StatusUnauthorized)
		}
	}, func(*Attempt) {})
	assert.Equal(t, despatch.Completed, done.Outcome, "%+v", done.Failure)
}

func TestPromise14NoInputReplacesAnother(t *testing.T) {
	done := performDataset(t, 2, func(storage string, n int) despatch.Stage {
		s := numbered(storage, n)
		s.File = "same"
		return s
	}, func(http.ResponseWriter, *http.Request) {}, func(*Attempt) { t.Error("it ran without one of its files") })
	require.NotNil(t, done.Failure)
	assert.Contains(t, done.Failure.Message, "two inputs would both be at /in/same")
}
