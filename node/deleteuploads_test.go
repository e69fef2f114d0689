package node

import (
	"context"
	"strings"
	"testing"
	"testing/iotest"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"starling/api/despatch"
	"starling/api/ivoa"
	"starling/node/data/blob"
	"starling/node/problem"
)

// These tests run in real time, which is that of files.

func (w *world) usedByAlice() int64 {
	room, err := w.Staging.RoomFor(alice)
	require.NoError(w.t, err)
	return room.Used
}

func (w *world) sendHalf(text string) {
	_, err := w.Staging.Send(alice, despatch.Piece{SHA256: sumOf(text), Bytes: int64(len(text))}, strings.NewReader(text[:len(text)/2]))
	require.NoError(w.t, err)
}

func TestUploadsAreDeletedUnlessASessionAnywhereNeedsThem(t *testing.T) {
	a, b := withFilesFromA(t, nil)
	for _, text := range []string{"far", "offer", "idle", "one"} {
		require.NoError(t, a.sendOwn(alice, text))
	}
	require.NoError(t, a.sendOwn(bob, "idle"))
	a.sendHalf("half")
	far := b.accepted(alice, request(1, nextWeek("far", 0)))
	b.ask(alice, request(1, nextWeek("offer", 0)))

	require.NoError(t, a.Staging.DeleteUpload(t.Context(), alice, sumOf("one")))
	assert.Equal(t, problem.CodeNotFound, codeOf(a.Staging.DeleteUpload(t.Context(), alice, sumOf("one"))))
	assert.ErrorContains(t, a.Staging.DeleteUpload(t.Context(), alice, sumOf("far")), far.UUID())
	r, err := a.Staging.DeleteUploads(t.Context(), alice)
	require.NoError(t, err)
	assert.Equal(t, blob.Removal{Removed: blob.Tally{Files: 2, Bytes: 6}, Kept: blob.Tally{Files: 2, Bytes: 8}}, r)
	assert.EqualValues(t, 8, a.usedByAlice())
	his, err := a.Staging.Sent(bob, sumOf("idle"))
	assert.Equal(t, "idle", contentOf(t, his, err))

	_, err = b.update(alice, far, ivoa.SessionCancelled)
	require.NoError(t, err)
	require.NoError(t, a.Staging.DeleteUpload(t.Context(), alice, sumOf("far")))

	a.sendHalf("half")
	b.stop()
	_, err = a.Staging.DeleteUploads(t.Context(), alice)
	assert.ErrorContains(t, err, "node b can't say")
	assert.EqualValues(t, 5, a.usedByAlice(), "only the part has gone")
	b.start()
}

func TestAFileThatDoesNotFitLeavesNoPart(t *testing.T) {
	w := newWorld(t, withUserFiles(t))
	require.NoError(t, w.sendOwn(alice, "ten bytes."))
	w.sendHalf("0123456789")
	_, err := w.Staging.Send(alice, despatch.Piece{SHA256: sumOf("no room"), Bytes: 7}, iotest.OneByteReader(strings.NewReader("no room")))
	assert.ErrorContains(t, err, "starling uploads --delete")
	assert.EqualValues(t, 15, w.usedByAlice())
	require.NoError(t, w.sendOwn(alice, "0123456789"), "what is there counts once")
	require.NoError(t, w.sendOwn(alice, "ten bytes."))
}

func TestInputsOfARefusedRequestDoNotStay(t *testing.T) {
	w := newWorld(t, withUserFiles(t))
	no := problem.New(problem.CodeRefused, "no")
	brings := func(texts ...string) func(error) {
		inputs := w.Staging.Inputs(alice)
		for _, text := range texts {
			inputs.Add(sumOf(text))
			require.NoError(t, w.sendOwn(alice, text))
		}
		return inputs.Settle
	}
	require.NoError(t, w.sendOwn(alice, "1"))
	brings("1", "22", "22")(no)
	assert.EqualValues(t, 1, w.usedByAlice(), "what was there before stays")

	first, second := brings("22"), brings("22")
	first(no)
	assert.EqualValues(t, 3, w.usedByAlice(), "another request waits with it")
	second(no)
	assert.EqualValues(t, 1, w.usedByAlice())

	for _, outcome := range []error{nil, context.DeadlineExceeded} {
		first, second = brings("22"), brings("22")
		first(outcome)
		second(no)
		assert.EqualValues(t, 3, w.usedByAlice(), "a session may have it")
		_, err := w.options.UserFiles.Remove(blob.OfUser(alice.User, sumOf("22")), time.Now().Add(time.Hour))
		require.NoError(t, err)
	}
}
