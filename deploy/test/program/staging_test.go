package program

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"strconv"
	"testing"

	"github.com/stretchr/testify/assert"
)

// Data that can't be had, or aren't what they should be, fail the session with
// a message that says why; the program is not run.
func TestDataThatCannotBeStagedFailTheSessionAndSayWhy(t *testing.T) {
	t.Parallel()
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		switch r.URL.Path {
		case "/data.txt":
			fmt.Fprint(w, "the data")
		case "/large":
			w.Header().Set("Content-Length", strconv.Itoa(3<<30))
			w.WriteHeader(http.StatusOK)
		default:
			http.NotFound(w, r)
		}
	}))
	defer server.Close()
	const zeros = "0000000000000000000000000000000000000000000000000000000000000000"
	n := start(t)
	for _, bad := range []struct {
		location string
		says     []string
	}{
		{"/data.txt#sha256=" + zeros, []string{"data.txt", zeros, "eb2ea6de"}},
		{"/none.txt", []string{"none.txt", "404"}},
		{"/large", []string{"larger than the 1073741824 bytes"}},
	} {
		id := n.accept(work{command: sh("echo ran > ran.txt"), data: server.URL + bad.location, storage: 1})
		n.await(id, "FAILED")
		said := fmt.Sprint(n.session(id).Meta.Messages)
		for _, word := range bad.says {
			assert.Contains(t, said, word, bad.location)
		}
		assert.Equal(t, 404, n.do("GET", "/sessions/"+id+"/files/ran.txt", nil).Status, "%s: the program was run", bad.location)
		assert.Len(t, n.history(id), 1, "%s: it is no use to try again", bad.location)
	}
	n.settled()
}
