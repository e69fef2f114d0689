package booking

import (
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"

	"starling/node/store"
	"starling/node/verdict"
)

func TestPromise26WhatBindsAtEachOccasion(t *testing.T) {
	ruleFor := func(cause verdict.Cause) func(*checks) {
		return func(c *checks) {
			c.rules = func(verdict.Cause) *Denial { return &Denial{Verdict: verdict.Because(cause, "rule")} }
		}
	}
	obstacles := map[string]func(*checks){
		"rule": ruleFor(verdict.Unfit), "hours": ruleFor(verdict.Hours), "sessions": ruleFor(verdict.Quota),
		"quota": func(c *checks) { c.quotas = func() verdict.Verdict { return verdict.Because(verdict.Quota, "quota") } },
		"limit": func(c *checks) {
			c.costLimit = func() verdict.Verdict { return verdict.Because(verdict.Funds, "limit") }
		},
	}
	job := store.Session{Admission: new(store.Admission)}
	timeBound := job
	timeBound.TimeBound = true
	for name, c := range map[string]struct {
		occasion Occasion
		job      store.Session
		binds    string
	}{
		"accept":                       {Acceptance, job, "sessions quota"},
		"a promised start":             {PromisedStart, timeBound, ""},
		"a start from the queue":       {FirstStart, job, "hours limit"},
		"a late start within hours":    {FirstStart, timeBound, "rule hours sessions limit"},
		"a further start":              {FurtherStart, job, "rule hours sessions quota limit"},
		"that of a job without a user": {FurtherStart, store.Session{}, "quota limit"},
		"change":                       {Change, job, "rule hours sessions quota limit"},
		"extend":                       {Extension, job, "rule hours sessions quota"},
	} {
		for obstacle, raise := range obstacles {
			free := func() (v verdict.Verdict) { return v }
			met := checks{rules: func(verdict.Cause) *Denial { return nil }, quotas: free, costLimit: free}
			raise(&met)
			v, no := c.occasion.binding(&c.job, false).apply(met)
			assert.Equal(t, slices.Contains(strings.Fields(c.binds), obstacle), !v.IsPlaced(), "%s, %s", name, obstacle)
			assert.Equal(t, v.Reason == "rule", no != nil, "%s, %s", name, obstacle)
		}
	}
}

func TestTheWorstObstacleCounts(t *testing.T) {
	v, no := FurtherStart.binding(&store.Session{Admission: new(store.Admission)}, false).apply(checks{
		rules:     func(verdict.Cause) *Denial { return &Denial{Verdict: verdict.Because(verdict.Hours, "later")} },
		quotas:    func() verdict.Verdict { return verdict.Because(verdict.Quota, "later") },
		costLimit: func() verdict.Verdict { return verdict.Because(verdict.Unfit, "never cheap enough") },
	})
	assert.Equal(t, verdict.Unfit, v.Cause)
	assert.NotNil(t, no)
}
