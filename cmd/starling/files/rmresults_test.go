package files

import (
	"errors"
	"testing"

	"github.com/stretchr/testify/assert"
)

func TestTheSameRefusalOfSeveralSitesIsShownOnce(t *testing.T) {
	var r resultRemover
	for _, refusal := range []string{"a rerun needs them", "unreachable", "a rerun needs them"} {
		r.fail(errors.New(refusal))
	}
	assert.Len(t, r.failed, 2)
}
