package api

import (
	"errors"
	"net/http"
	"strconv"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"starling/api/internal/web"
	"starling/api/ivoa"
	"starling/api/submit"
	"starling/federation/identity"
	"starling/node/broker/offers"
	"starling/node/problem"
	"starling/scheduling"
)

func TestAskAnswers303WithLocationAndTheWholeOfferSet(t *testing.T) {
	for _, no := range []bool{false, true} {
		w := newWorld(t)
		w.broker.no = no
		resp := w.post("/requests", sampleRequest)
		require.Equal(t, http.StatusSeeOther, resp.StatusCode)
		assert.Equal(t, testBase+"/offersets/"+offersID.String(), resp.Header.Get("Location"))
		assert.Equal(t, "application/json", resp.Header.Get("Content-Type"))
		body := plainText(t, resp)
		assert.Equal(t, strconv.Itoa(len(body)), resp.Header.Get("Content-Length"))
		var offers ivoa.OfferSet
		_, err := ivoa.Decode(ivoa.JSON, []byte(body), ivoa.Limits{}, &offers)
		require.NoError(t, err)
		if no {
			// Promise 9: a NO says why.
			assert.Equal(t, ivoa.No, offers.Result)
			assert.NotEmpty(t, offers.Meta.Messages)
			continue
		}
		assert.Equal(t, ivoa.Yes, offers.Result)
		assert.Equal(t, testBase+"/sessions/"+sessionID.String(), offers.Offers[0].Meta.URL)
	}
}

func TestAskPassesTheCallerTheRequestAndTheNotices(t *testing.T) {
	w := newWorld(t)
	w.post("/requests", `{"executable":{"kind":"`+ivoa.KindDockerContainer+`","colour":"blue"}}`)
	assert.Equal(t, "alice", w.broker.caller.User)
	assert.IsType(t, &ivoa.DockerContainer{}, w.broker.asked.Executable)
	require.Len(t, w.broker.notices, 1)
	assert.Equal(t, "/executable/colour", w.broker.notices[0].Path)
}

func TestDirectAnswers303WithTheSession(t *testing.T) {
	w := newWorld(t)
	resp := w.do(call{method: http.MethodPost, path: "/direct", body: sampleRequest, header: map[string]string{"Idempotency-Key": "k-1"}})
	require.Equal(t, http.StatusSeeOther, resp.StatusCode)
	assert.Equal(t, testBase+on(""), resp.Header.Get("Location"))
	assert.Equal(t, "ACCEPTED", object(t, resp)["phase"])
	assert.Equal(t, "k-1", w.broker.key)
}

// Promise 9: the NO to a direct request says why, as a session that has failed.
func TestPromise9DirectRefusedIsAFailedSessionWithTheMessages(t *testing.T) {
	w := newWorld(t)
	w.broker.no = true
	resp := w.post("/direct", sampleRequest)
	require.Equal(t, http.StatusBadRequest, resp.StatusCode)
	assert.Equal(t, "application/json", resp.Header.Get("Content-Type"))
	session := object(t, resp)
	assert.Equal(t, "FAILED", session["phase"])
	message := session["meta"].(map[string]any)["messages"].([]any)[0].(map[string]any)
	for _, part := range []string{"kind", "time", "level", "template", "values", "message"} {
		assert.Contains(t, message, part)
	}
}

func TestPromise9EvenARefusalWithoutOffersSaysWhy(t *testing.T) {
	w := newWorld(t)
	w.broker.err = &problem.Problem{Code: problem.CodeRefused, Detail: "there is no room"}
	session := object(t, w.post("/direct", sampleRequest))
	message := session["meta"].(map[string]any)["messages"].([]any)[0].(map[string]any)
	assert.Equal(t, "there is no room", message["message"])
}

func TestOfferSetCanBeReadAgain(t *testing.T) {
	w := newWorld(t)
	resp := w.get("/offersets/" + offersID.String())
	require.Equal(t, http.StatusOK, resp.StatusCode)
	assert.Equal(t, "YES", object(t, resp)["result"])
	wantProblem(t, w.get("/offersets/"+workerID.String()), http.StatusNotFound)
}

func TestEveryFormGoesBothWays(t *testing.T) {
	bodies := map[ivoa.Media]string{
		ivoa.JSON: sampleRequest,
		ivoa.YAML: "executable:\n  kind: " + ivoa.KindDockerContainer + "\n",
		ivoa.XML:  `<ExecutionRequest><executable kind="` + ivoa.KindDockerContainer + `"/></ExecutionRequest>`,
	}
	for sent, body := range bodies {
		for wanted := range bodies {
			w := newWorld(t)
			resp := w.do(call{method: http.MethodPost, path: "/requests", body: body, header: map[string]string{
				"Content-Type": sent.String(), "Accept": wanted.String()}})
			answer := plainText(t, resp)
			require.Equal(t, http.StatusSeeOther, resp.StatusCode, answer)
			assert.Equal(t, wanted.String(), resp.Header.Get("Content-Type"))
			assert.IsType(t, &ivoa.DockerContainer{}, w.broker.asked.Executable, sent)
			var offers ivoa.OfferSet
			_, err := ivoa.Decode(wanted, []byte(answer), ivoa.Limits{}, &offers)
			require.NoError(t, err, answer)
			assert.Equal(t, testBase+"/offersets/"+offersID.String(), offers.Meta.URL)
		}
	}
}

func TestAcceptIsReadWithQValues(t *testing.T) {
	w := newWorld(t)
	for accept, want := range map[string]string{
		"": "application/json", "*/*": "application/json",
		"application/xml;q=0.5, application/yaml": "application/yaml",
		"application/json;q=0.1, text/xml":        "application/xml",
	} {
		resp := w.do(call{path: on(""), header: map[string]string{"Accept": accept}})
		assert.Equal(t, want, resp.Header.Get("Content-Type"), accept)
		assert.Equal(t, "Accept", resp.Header.Get("Vary"))
	}
	wantProblem(t, w.do(call{path: on(""), header: map[string]string{"Accept": "text/html"}}), http.StatusNotAcceptable)
	wantProblem(t, w.do(call{path: "/history", header: map[string]string{"Accept": "application/xml"}}), http.StatusNotAcceptable)
}

func TestErrorsOfTheBrokerBecomeProblems(t *testing.T) {
	for code, status := range map[problem.Code]int{
		problem.CodeInvalid: 400, problem.CodeNotFound: 404, problem.CodeForbidden: 403, problem.CodeLimit: 429, problem.CodeGone: 410, problem.CodeUnavailable: 503, problem.CodeConflict: 409,
	} {
		w := newWorld(t)
		w.broker.err = &problem.Problem{Code: code, Detail: "because", Field: "/compute/cores/min", RetryAfter: 1500e6}
		resp := w.post("/requests", sampleRequest)
		p := wantProblem(t, resp, status)
		assert.Equal(t, "because", p["detail"])
		assert.Equal(t, "/compute/cores/min", p["field"])
		assert.Equal(t, web.ProblemPrefix+string(code), p["type"])
		assert.Equal(t, "2", resp.Header.Get("Retry-After"))
	}
}

func TestInternalErrorsStayInTheLog(t *testing.T) {
	w := newWorld(t)
	w.broker.err = errors.New("disk /dev/sda3 is on fire")
	p := wantProblem(t, w.post("/requests", sampleRequest), http.StatusInternalServerError)
	assert.NotContains(t, p["detail"], "fire")
	assert.Contains(t, w.log.String(), "on fire")
	assert.Contains(t, w.log.String(), p["requestId"])
}

// By what policy offers are ranked the request says. For which offer set it asks is
// not for clients to say.
func TestAskPassesOnHowItIsToBeAnswered(t *testing.T) {
	for _, path := range []string{"/requests", "/direct"} {
		w := newWorld(t)
		w.do(call{method: http.MethodPost, path: path, body: sampleRequest, header: map[string]string{
			"Starling-Placement": "cheapest", "Starling-Offer-Set": offersID.String(),
		}})
		assert.Equal(t, offers.Asking{Options: submit.Options{Placement: "cheapest"}}, w.broker.how, path)
		wantProblem(t, w.do(call{method: http.MethodPost, path: path, body: sampleRequest, header: map[string]string{
			"Starling-Placement": strings.Repeat("x", 101),
		}}), http.StatusBadRequest)
	}
}

func TestPriorityAndSitesAreReadFromHeaders(t *testing.T) {
	for path, body := range map[string]string{"/requests": sampleRequest, "/direct": sampleRequest, "/tasks": helloTask} {
		w := newWorld(t)
		post := func(header map[string]string) *http.Response {
			return w.do(call{method: http.MethodPost, path: path, body: body, header: header})
		}
		post(map[string]string{"Starling-Priority": "Low", "Starling-Site": "a, b,a"})
		assert.Equal(t, scheduling.Low, w.broker.how.Priority, path)
		assert.Equal(t, []identity.NodeName{"a", "b"}, w.broker.how.Sites, path)
		for name, value := range map[string]string{"Starling-Priority": "high", "Starling-Site": "a,,b"} {
			resp := post(map[string]string{name: value})
			assert.Equal(t, http.StatusBadRequest, resp.StatusCode, path)
			assert.Equal(t, name, object(t, resp)["field"], path)
		}
	}
}

// Who takes events hears of each site as it answers, then gets the whole offer set.
func TestOffersCanBeHadAsTheyCome(t *testing.T) {
	w := newWorld(t)
	why := ivoa.NewMessage(noonUTC, ivoa.LevelInfo, "urn:x", "{site} is full", "site", "espsrc")
	offer := sampleSession(ivoa.SessionOffered)
	w.broker.heard = []offers.SiteAnswer{{Site: "jpsrc", Offers: []*ivoa.Session{offer}}, {Site: "espsrc", Why: &why}}
	carbon := ivoa.NewFloatCost(ivoa.CostCarbon, 0.5)
	carbon.Description = "kg"
	offer.Costs = []ivoa.CostItem{carbon}
	path := offer.Meta.URL
	ask := call{method: http.MethodPost, path: "/requests", body: sampleRequest, header: map[string]string{"Accept": web.EventStream}}
	resp := w.do(ask)
	require.Equal(t, http.StatusOK, resp.StatusCode)
	events := strings.Split(strings.TrimSpace(plainText(t, resp)), "\n\n")
	require.Len(t, events, 4, "%q", events)
	assert.Contains(t, events[1], "event: answer\ndata: {\"site\":\"jpsrc\",\"offers\":[{")
	assert.Contains(t, events[1], testBase+path)
	assert.Contains(t, events[1], `"description":"g"`, "as in every other answer to clients")
	assert.Equal(t, path, offer.Meta.URL, "the broker's own stays as it is")
	assert.Equal(t, "event: answer\ndata: {\"site\":\"espsrc\",\"reason\":\"espsrc is full\"}", events[2])
	assert.Contains(t, events[3], "event: offers\ndata: {")
	assert.Contains(t, events[3], testBase+"/offersets/"+offersID.String())

	w.broker.heard, w.broker.err = nil, &problem.Problem{Code: problem.CodeLimit, Detail: "too many"}
	assert.Equal(t, http.StatusTooManyRequests, w.do(ask).StatusCode, "nothing was sent before")
}
