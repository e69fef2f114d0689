package documents

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"

	"starling/api/ivoa"
)

func TestALocationHasTheSizeOfItsText(t *testing.T) {
	text := "starling://a/home/" + strings.Repeat("x/", 500) + "#name=y"
	assert.Equal(t, Size(text), Size(ivoa.ParseLocation(text)))
}
