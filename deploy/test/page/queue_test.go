package page

import (
	"fmt"
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"starling/api/ivoa"
)

func TestAJobIsHeldAndReleasedInTheQueue(t *testing.T) {
	node := sites.Nodes[0].URL
	tab := open(t, node+"/#queue")
	tomorrow := ivoa.FormatInstant(time.Now().Add(24 * time.Hour))
	request, err := http.NewRequestWithContext(t.Context(), http.MethodPost, node+"/direct", strings.NewReader(fmt.Sprintf(
		`{"executable": {"kind": %q, "meta": {"name": "scavenger"}, "command": ["true"]}, "schedule": {"requested": {"start": "%s/P1D"}}}`, ivoa.KindProcess, tomorrow)))
	require.NoError(t, err)
	request.Header = http.Header{"Content-Type": {"application/json"}, "Starling-Priority": {"low"}, "Starling-Site": {"b"}}
	answer, err := http.DefaultClient.Do(request)
	require.NoError(t, err)
	require.NoError(t, answer.Body.Close())
	require.Equal(t, http.StatusOK, answer.StatusCode)

	tab.See(t, until(says(".queue td", "scavenger")), until(says(".queue td", "low")), until(says(".queue td", "estimated")),
		until(`document.querySelector(".queue").innerText.includes("scavenger") && !document.querySelector("main details").open`),
		click("main summary"), until(says(".queue td", "user:dev")),
		press("Hold"), until(says(".queue td", "held")), click(".queue td a"), until(says(".lead", "The job is held")), until(says(".facts dd", "low")),
		press("Release"), until(says("#say", "The job is back in the queue.")), press("Cancel"), until(says(".head .phase", "cancelled")))
}
