package verdict

import (
	"testing"

	"github.com/stretchr/testify/assert"
	"pgregory.net/rapid"

	"starling/scheduling"
)

func TestPromise26OnlyAJobThatNoSiteIsFitForIsGivenUp(t *testing.T) {
	const began, lapse = scheduling.Instant(1 << 40), scheduling.Hour
	for _, cause := range WaitingCauses() {
		v := Because(cause, "why")
		first := Meet(nil, v, began, lapse)
		assert.Equal(t, Later, Meet(&first, v, began.Add(lapse-1), lapse).Outcome, cause)
		assert.Equal(t, cause == Unfit, Meet(&first, v, began.Add(100*lapse), lapse).Outcome == Never, cause)
		assert.NotEmpty(t, cause.Ends())
	}
	quota := Meet(nil, Because(Quota, "why"), began, lapse)
	assert.Equal(t, Later, Meet(&quota, Because(Unfit, "why"), began.Add(100*lapse), lapse).Outcome, "the lapse begins with its cause")
}

func TestAJobMustPassAllObstaclesOfOneSite(t *testing.T) {
	quota, unfit, invalid := Because(Quota, "q"), Because(Unfit, "u"), Because(Invalid, "i")
	assert.Equal(t, unfit, quota.And(unfit).And(Verdict{}))
	assert.Equal(t, invalid, invalid.And(unfit))
	assert.Equal(t, quota, Verdict{}.Or(unfit).Or(quota).Or(Verdict{}).Or(invalid))
	assert.Equal(t, Unfit, Because("of a later release", "").Cause)
}

func TestTheNextTryIsSoonAndNoLaterThanTheObstaclesEnd(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		const now = scheduling.Instant(1 << 40)
		span := rapid.Int64Range(-int64(scheduling.Hour), int64(scheduling.Hour))
		o := Obstacle{Verdict: Because(rapid.SampledFrom(WaitingCauses()).Draw(t, "cause"), ""), Since: now.Add(scheduling.Span(span.Draw(t, "since")))}
		o.Until = now.Add(scheduling.Span(span.Draw(t, "until")))
		next := o.NextTry(now)
		assert.True(t, now < next && next <= now.Add(MaxPause))
		assert.False(t, now < o.Until && o.Until < next)
	})
}

func TestOnlyFundsAndQuotasWithoutAKnownEndBlockAJob(t *testing.T) {
	const began, lapse = scheduling.Instant(1 << 40), scheduling.Hour
	blocksAfter := func(v Verdict, waited scheduling.Span) bool {
		first := Meet(nil, v, began, lapse)
		return Meet(&first, v, began.Add(waited), lapse).Blocked
	}
	for _, cause := range WaitingCauses() {
		v, blocks := Because(cause, "why"), cause == Funds || cause == Quota
		assert.False(t, blocksAfter(v, lapse-1), cause)
		assert.Equal(t, blocks, blocksAfter(v, lapse), cause)
		v.Until = began.Add(2 * lapse)
		assert.False(t, blocksAfter(v, lapse), cause)
	}
}
