package outbound

import (
	"testing"

	"github.com/stretchr/testify/assert"
)

func TestWhichStatusesAreTemporary(t *testing.T) {
	for _, status := range []int{408, 425, 429, 500, 502, 503, 504, 507} {
		assert.True(t, Temporary(status), status)
	}
	for _, status := range []int{0, 200, 307, 400, 401, 404, 409, 501, 505} {
		assert.False(t, Temporary(status), status)
	}
}
