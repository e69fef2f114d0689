package problem

import (
	"errors"
	"fmt"
	"testing"

	"github.com/stretchr/testify/assert"

	"starling/node/verdict"
)

type issuerError bool

func (issuerError) Error() string   { return "no token" }
func (e issuerError) Passing() bool { return bool(e) }

func TestOnlyAnErrorThatCanPassLetsAJobWaitWithoutALimit(t *testing.T) {
	for err, want := range map[error]verdict.Cause{
		fmt.Errorf("renew: %w", issuerError(true)): verdict.InputDown,
		issuerError(false):                         verdict.Unfit,
		errors.New("unknown"):                      verdict.Unfit,
		New(CodeUnavailable, "later"):              verdict.SiteDown,
		OfInputs(New(CodeUnavailable, "later")):    verdict.InputDown,
		OfInputs(New(CodeNotFound, "no file")):     verdict.Invalid,
	} {
		assert.Equal(t, want, VerdictOf(err).Cause, "%v", err)
	}
}
