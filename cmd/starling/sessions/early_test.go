package sessions

import (
	"io"
	"net/http"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"

	"starling/api/client"
)

func TestAnOutputThatWasRefusedEarlyIsReadInItsTurn(t *testing.T) {
	early := readEarly(func(io.Writer) error { return &client.Problem{Status: http.StatusTooManyRequests} })
	var printed strings.Builder
	assert.NoError(t, early.copyTo(&printed, func(w io.Writer) error {
		_, err := io.WriteString(w, "whole")
		return err
	}))
	assert.Equal(t, "whole", printed.String())
}
