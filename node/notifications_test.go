package node

import (
	"bytes"
	"io"
	"net/http"
	"testing"

	"github.com/stretchr/testify/assert"

	"starling/api/ivoa"
	"starling/federation/identity"
)

// Promise 11: a peer that doesn't know notifications would run the job in silence.
func TestAPeerThatIgnoresNotificationsIsLeftOut(t *testing.T) {
	inTime(t, func(t *testing.T) {
		f := newField(t, []identity.NodeName{"a", "b"})
		ask := func(optional bool) *ivoa.OfferSet {
			r := request(1)
			r.Notify = []ivoa.NotifyTarget{{To: "https://hook.example/x", Optional: optional}}
			return f.worlds["a"].ask(alice, r)
		}
		assert.Len(t, ask(false).Offers, 2)
		f.lies["b"] = func(_ http.ResponseWriter, r *http.Request) bool {
			body, _ := io.ReadAll(r.Body)
			r.Body = io.NopCloser(bytes.NewReader(bytes.Replace(body, []byte(`"notify"`), []byte(`"unread"`), 1)))
			return false
		}
		set := ask(false)
		assert.Len(t, set.Offers, 1)
		assert.Contains(t, textsOfSet(set), "b is left out: its program is too old for notifications")
		assert.Len(t, ask(true).Offers, 2)
	})
}
