package offers

import (
	"net/http"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"pgregory.net/rapid"

	"starling/api/ivoa"
	"starling/federation/fanout"
	"starling/node/broker/booking"
	"starling/node/store"
	"starling/node/verdict"
	"starling/scheduling"
)

func TestTheAnswerOfAPeerHasACause(t *testing.T) {
	says := func(level ivoa.Level, kind, template string, pairs ...string) fanout.Answer {
		return fanout.Answer{Messages: []ivoa.Message{ivoa.NewMessage(time.Time{}, level, kind, template, pairs...)}}
	}
	fails := func(f fanout.Fault) fanout.Answer { return fanout.Answer{Err: &f} }
	for name, c := range map[string]struct {
		answer fanout.Answer
		want   verdict.Cause
	}{
		"a verdict":                  {fanout.Answer{Verdict: &ivoa.Verdict{Cause: "funds"}}, verdict.Funds},
		"a cause of a later release": {fanout.Answer{Verdict: &ivoa.Verdict{Cause: "weather"}}, verdict.Unfit},
		"no answer":                  {fails(fanout.Fault{Kind: fanout.Unreachable}), verdict.SiteDown},
		"a late answer":              {fails(fanout.Fault{Kind: fanout.Slow}), verdict.SiteDown},
		"too many requests":          {fails(fanout.Fault{Kind: fanout.Refused, Status: http.StatusTooManyRequests}), verdict.SiteDown},
		"a user who isn't served":    {fails(fanout.Fault{Kind: fanout.Refused, Status: http.StatusForbidden}), verdict.Unfit},
		"a look-up":                  {fails(fanout.Fault{Kind: fanout.Refused, Pending: true}), verdict.Pending},

		"an older peer's quota":       {says(ivoa.LevelError, booking.MessageQuota, "full"), verdict.Quota},
		"an older peer's small quota": {says(ivoa.LevelError, booking.MessageQuota, "small", "asked", "4", "limit", "2"), verdict.Unfit},
		"an older peer's limit":       {says(ivoa.LevelError, store.MessageFunds, "can't pay"), verdict.Funds},
		"an older peer's drain":       {says(ivoa.LevelError, "", "b takes no new work"), verdict.Drain},
		"an older peer's full home":   {says(ivoa.LevelError, "", "your home is over its quota, and takes nothing new"), verdict.Quota},
		"an older peer's timeline":    {says(ivoa.LevelError, "", "busy", "reason", string(scheduling.CodeFull)), verdict.Full},
		"an older peer's size":        {says(ivoa.LevelError, "", "small", "reason", string(scheduling.CodeTooLarge)), verdict.Unfit},
		"an older peer's remark":      {says(ivoa.LevelInfo, booking.MessageQuota, "nearly full"), verdict.Unfit},
	} {
		assert.Equal(t, verdict.Because(c.want, "why"), verdictOfPeer(c.answer, "why"), name)
	}
}

// A peer reads the purpose of a request, and whether it is an estimate, as they were sent.
func TestAPeerReadsHowItIsAsked(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		sent := Asking{
			Purpose:  rapid.SampledFrom([]Purpose{ToChoose, ToAccept, ToStart, ToPlace}).Draw(t, "purpose"),
			Estimate: rapid.Bool().Draw(t, "estimate"), ArrayWorks: rapid.Bool().Draw(t, "works"),
		}
		var read Asking
		require.NoError(t, read.ReadPeer(sent.peerHeader()))
		read.Grants = nil
		assert.Equal(t, sent, read)
	})
}

func TestOnlyAnEstimateIsJudgedWithoutAnotherJobsBooking(t *testing.T) {
	header := http.Header{fanout.ReplacesHeader: {"019a0000-0001-8000-8000-000000000001"}}
	var binding Asking
	require.NoError(t, binding.ReadPeer(header))
	assert.Empty(t, binding.Replaces)

	for name, values := range (Asking{Estimate: true}).peerHeader() {
		header[name] = values
	}
	var estimate Asking
	require.NoError(t, estimate.ReadPeer(header))
	assert.Len(t, estimate.Replaces, 1)
}
