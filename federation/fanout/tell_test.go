package fanout

import (
	"context"
	"encoding/json/v2"
	"errors"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"starling/federation/identity"
	"starling/federation/peer"
)

// heard takes what it is told.
type heard struct {
	peer    identity.NodeName
	notices []OfferNotice
	err     error
}

func (h *heard) Hear(_ context.Context, peer identity.NodeName, notices []OfferNotice) error {
	h.peer, h.notices = peer, notices
	return h.err
}

// over leads requests to a handler, as the line of a node does.
type over struct {
	http.Handler
	peer peer.Peer
}

func (o over) RoundTrip(r *http.Request) (*http.Response, error) {
	w := httptest.NewRecorder()
	in := httptest.NewRequest(r.Method, r.URL.RequestURI(), r.Body)
	in.Header = r.Header
	o.ServeHTTP(w, in.WithContext(peer.WithPeer(r.Context(), o.peer)))
	return w.Result(), nil
}

func TestWhatIsToldIsHeard(t *testing.T) {
	told := []OfferNotice{
		{Set: mint.New(1), Accepted: mint.New(2)},
		{Set: mint.New(3), Keep: []identity.UUID{mint.New(4), mint.New(5)}},
		{Set: mint.New(6)},
	}
	var h heard
	p := Peers{Transport: over{Listener(&h), peer.Peer{Node: "inaf"}}, Now: time.Now}
	require.NoError(t, p.Tell(t.Context(), teller, told))
	assert.EqualValues(t, "inaf", h.peer, "as the line says")
	assert.Equal(t, told, h.notices)

	h.err = errors.New("the disk is full")
	require.ErrorContains(t, p.Tell(t.Context(), teller, told), "503", "and is told again")
}

func TestWhatIsNotANoticeIsNotHeard(t *testing.T) {
	many := strings.TrimSuffix(strings.Repeat(`{"set":"`+mint.New(1).String()+`"},`, MostNotices+1), ",")
	keeps := strings.TrimSuffix(strings.Repeat(`"`+mint.New(1).String()+`",`, mostOffers+1), ",")
	set := `"set":"` + mint.New(1).String() + `"`
	for body, sender := range map[string]peer.Peer{
		`[{` + set + `}]`:                        {},                             // who isn't known
		`[{` + set + `} ]`:                       {Node: "inaf", Newcomer: true}, // who doesn't belong yet
		`{`:                                      {Node: "inaf"},                 //
		`[{}]`:                                   {Node: "inaf"},                 // of nothing
		`[{"set":"x"}]`:                          {Node: "inaf"},                 //
		`[` + many + `]`:                         {Node: "inaf"},                 // too many
		`[{` + set + `,"keep":[` + keeps + `]}]`: {Node: "inaf"},                 // of too many offers
		`[{` + set + `,"accepted":"` + mint.New(2).String() + `","keep":["` + mint.New(3).String() + `"]}]`: {Node: "inaf"}, // of both
		`["` + strings.Repeat("x", mostTold) + `"]`:                                                         {Node: "inaf"},
	} {
		var h heard
		w := httptest.NewRecorder()
		r := httptest.NewRequest(http.MethodPost, TellPath, strings.NewReader(body))
		Listener(&h).ServeHTTP(w, r.WithContext(peer.WithPeer(r.Context(), sender)))
		assert.GreaterOrEqual(t, w.Code, 400, "%.80s", body)
		assert.Less(t, w.Code, 500, "%.80s", body)
		assert.Empty(t, h.peer, "%.80s", body)
	}
}

func FuzzNotices(f *testing.F) {
	good, _ := json.Marshal([]OfferNotice{{Set: mint.New(1), Accepted: mint.New(2)}, {Set: mint.New(3), Keep: []identity.UUID{mint.New(4)}}})
	f.Add(good)
	f.Add([]byte(`[{"set":"x"}]`))
	f.Fuzz(func(t *testing.T, body []byte) {
		notices, err := readNotices(body)
		if err != nil {
			return
		}
		require.LessOrEqual(t, len(notices), MostNotices)
		for _, one := range notices {
			require.False(t, one.Set.IsZero())
			require.LessOrEqual(t, len(one.Keep), mostOffers)
		}
	})
}
