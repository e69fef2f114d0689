package web

import (
	"io"
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

type deadlineCounter struct {
	http.ResponseWriter
	deadlines int
}

func (c *deadlineCounter) SetReadDeadline(time.Time) error {
	c.deadlines++
	return nil
}

func TestABodyThatHasArrivedGetsNoNewDeadline(t *testing.T) {
	conn := new(deadlineCounter)
	body := &PatientReader{body: strings.NewReader("text"), control: http.NewResponseController(conn)}
	_, err := io.ReadAll(body)
	require.NoError(t, err)

	conn.deadlines, body.extended = 0, time.Time{} // the last piece was slow
	_, err = body.Read(make([]byte, 1))
	assert.ErrorIs(t, err, io.EOF)
	assert.Zero(t, conn.deadlines)
}
