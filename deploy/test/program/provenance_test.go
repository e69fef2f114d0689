package program

import (
	"io"
	"net/http"
	"net/http/httptest"
	"sync/atomic"
	"testing"

	"github.com/stretchr/testify/assert"
)

func TestPromise20AnybodyWithTheCrateAndItsInputsMakesTheResultsAgain(t *testing.T) {
	t.Parallel()
	var content atomic.Value
	content.Store("3\n1\n")
	web := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.URL.RawQuery != "sig=CANARY" {
			w.WriteHeader(http.StatusForbidden)
		}
		_, _ = io.WriteString(w, content.Load().(string))
	}))
	defer web.Close()
	n, dir, url := startConfigured(t, ""), t.TempDir(), "'"+web.URL+"/raw?sig=CANARY'"
	alice, bob := n.person("alice", "P-7"), n.person("bob", "P-8")
	says := func(p person, line string, want ...string) {
		t.Helper()
		said := p.types(dir, line+"; echo status $?")
		for _, text := range want {
			assert.Regexp(t, text, said.err+said.out, line)
		}
	}
	says(alice, `echo 2 > more; starling run --crate --download made -e KEY=CANARY --data more --data `+url+
		` --output /output -- sh -c 'echo $KEY | sort - /input/raw /input/more | cksum > /output/sum'`, "status 0")
	says(alice, "grep -r CANARY made", "status 1")
	says(alice, "starling rerun made/", "identical +output/sum", "status 0")
	says(alice, "sed s/cksum/cat/ made/*.json > edited.json; starling rerun edited.json", "-e KEY=VALUE", "status 1")

	says(bob, "starling rerun made/", "-e KEY=VALUE", "--url", "status 1")
	again := "starling rerun made/ --url " + url + " -e KEY="
	says(bob, "mv more away; "+again+"CANARY", "more", "status 1")
	says(bob, "mv away made/more; "+again+"CANARY", "identical: 1 of 1 result", "status 0")
	says(bob, again+"other", "different +output/sum", "status 1")
	content.Store("4\n1\n")
	says(bob, again+"CANARY", "an input has changed: raw", "status 1")
}
