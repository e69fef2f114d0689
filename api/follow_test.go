package api

import (
	"bytes"
	"context"
	"io"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"

	"starling/api/ivoa"
	"starling/federation/identity"
	"starling/node/broker/sessions"
)

// restartingBroker has a job whose first attempt ends, and whose second runs, between two reads of its output.
type restartingBroker struct {
	Broker
	reads int
}

func (b *restartingBroker) OpenOutput(_ context.Context, _ identity.Caller, _ identity.UUID, _ string, attempt ...identity.UUID) (io.ReadSeekCloser, sessions.File, error) {
	first, second := identity.UUID{1}, identity.UUID{2}
	printed, file := "the second attempt\n", sessions.File{Attempt: second}
	b.reads++
	switch {
	case b.reads == 1:
		printed, file = "first\n", sessions.File{Attempt: first, Open: true}
	case len(attempt) > 0 && attempt[0] == first:
		printed, file = "first\nsaved\n", sessions.File{Attempt: first}
	}
	return reader{bytes.NewReader([]byte(printed))}, file, nil
}

func TestFollowedOutputIsWholeAcrossARestart(t *testing.T) {
	w := newWorld(t, func(o *Options) { o.Limits.Poll, o.Broker = time.Millisecond, &restartingBroker{Broker: o.Broker} })
	w.broker.phase = ivoa.SessionCompleted
	assert.Equal(t, "first\nsaved\nthe second attempt\n", plainText(t, w.get(on("/stdout?follow=true"))))
}

func TestNginxIsToldNotToHoldFollowedOutputBack(t *testing.T) {
	w := newWorld(t)
	w.broker.phase = ivoa.SessionCompleted
	assert.Equal(t, "no", w.get(on("/stdout?follow=true")).Header.Get("X-Accel-Buffering"))
}
