package flock

import (
	"bytes"
	"encoding/json"
	"io"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
)

// questions lets something else answer what a node is asked by others, and leaves the
// rest to it.
func questions(answer http.HandlerFunc) http.HandlerFunc {
	return func(w http.ResponseWriter, r *http.Request) {
		if strings.HasSuffix(r.URL.Path, "/requests") {
			text, _ := io.ReadAll(r.Body) // else nobody would notice that the caller has left
			r.Body = io.NopCloser(bytes.NewReader(text))
			answer(w, r)
			return
		}
		asItself(w, r)
	}
}

// changed answers as the node would, but for what is changed in the document.
func changed(change func(set object)) http.HandlerFunc {
	return questions(func(w http.ResponseWriter, r *http.Request) {
		own := httptest.NewRecorder()
		asItself(own, r)
		var set object
		if err := json.Unmarshal(own.Body.Bytes(), &set); err != nil {
			panic(err)
		}
		change(set)
		text, err := json.Marshal(set)
		if err != nil {
			panic(err)
		}
		for name, values := range own.Header() {
			w.Header()[name] = values
		}
		w.Header().Del("Content-Length")
		w.WriteHeader(own.Code)
		_, _ = w.Write(text)
	})
}

func firstOffer(set object) object { return set["offers"].([]any)[0].(object) }

// A node that answers endlessly, not to the end, with a way elsewhere or with a lie is
// left out, with a message that names it. What else can be wrong with an answer, package
// fanout tells.
func TestPeersThatDripBreakOffOrLieAreLeftOut(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		f := newFive(t)
		a, b, d := f.nodes[0], f.nodes[1], f.nodes[3]
		for _, peer := range []struct {
			name    string
			asked   *node
			answers http.HandlerFunc
		}{
			{"it drips", d, questions(func(w http.ResponseWriter, r *http.Request) { // d has a deadline
				w.Header().Set("X-Request-Id", "x")
				w.WriteHeader(http.StatusSeeOther)
				for r.Context().Err() == nil {
					_, _ = w.Write([]byte(" "))
					_ = http.NewResponseController(w).Flush()
					time.Sleep(10 * time.Millisecond)
				}
			})},
			{"it never ends", a, questions(func(w http.ResponseWriter, r *http.Request) {
				w.Header().Set("X-Request-Id", "x")
				w.WriteHeader(http.StatusSeeOther)
				for ; r.Context().Err() == nil; time.Sleep(latency) { // a write in memory never blocks
					if _, err := w.Write(bytes.Repeat([]byte(" "), 1<<20)); err != nil {
						return
					}
				}
			})},
			{"it breaks off", a, questions(func(http.ResponseWriter, *http.Request) { panic(http.ErrAbortHandler) })},
			{"it sends elsewhere", a, questions(func(w http.ResponseWriter, r *http.Request) {
				http.Redirect(w, r, "http://evil.example/requests", http.StatusTemporaryRedirect)
			})},
			{"its URLs are another's", a, changed(func(set object) { firstOffer(set)["meta"].(object)["url"] = "http://evil.example/sessions/1" })},
		} {
			t.Log(peer.name)
			f.answers("b", peer.answers)
			set := peer.asked.ask(alice, work{})
			assert.NotContains(t, set.sites(), "b")
			if peer.asked == a {
				assert.Equal(t, []string{"a", "c"}, set.sites(), set.said())
			}
			var why string
			for _, m := range set.Meta.Messages {
				if m.Values["site"] == "b" {
					why = m.Message
				}
			}
			assert.NotEmpty(t, why, "who is left out, and why: %s", set.said())
			t.Log(why)
			assert.NotContains(t, set.said(), "evil.example")
			assert.NotContains(t, set.said(), b.config.URL)
		}
		f.answers("b", nil)
		assert.Equal(t, []string{"a", "b", "c"}, a.ask(alice, work{}).sites(), "once it behaves, it is asked again")
	})
}

// Promise 8: an offer of another site is its user's, at every node.
func TestPromise8OffersOfOthersAreNobodyElses(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		f := newFive(t)
		set, ofB, ofC := f.offered(work{})
		mallory := user{name: "mallory"}
		for _, n := range f.nodes {
			for _, path := range []string{"/offersets/" + set.Meta.UUID, "/sessions/" + ofB.id(), "/sessions/" + ofC.id()} {
				a := n.do(mallory, "GET", path, nil)
				assert.Equal(t, http.StatusNotFound, a.status, "%s at %s: %s", path, n.name, a.body)
				assert.NotContains(t, string(a.body), "alice")
			}
			for _, phase := range []string{"ACCEPTED", "REJECTED"} {
				assert.Equal(t, http.StatusNotFound, n.update(mallory, ofB.id(), phase).status, "%s at %s", phase, n.name)
			}
		}
		assert.Equal(t, "OFFERED", f.nodes[2].phase(alice, ofB.id()))
	})
}
