package documents

import (
	"os"
	"regexp"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"starling/node/store"
	"starling/scheduling"
)

// constantsOf reads the values of a string type from the file that declares them.
func constantsOf[T ~string](t *testing.T, file, typeName string) (values []T) {
	source, err := os.ReadFile(file)
	require.NoError(t, err)
	for _, match := range regexp.MustCompile(` `+typeName+` = "(.+?)"`).FindAllSubmatch(source, -1) {
		values = append(values, T(match[1]))
	}
	require.NotEmpty(t, values)
	return values
}

func TestEveryReasonToWaitHasWords(t *testing.T) {
	for _, cause := range constantsOf[store.Cause](t, "../../store/wait.go", "Cause") {
		assert.NotEmpty(t, Sentence(cause, Usual), cause)
		assert.NotEmpty(t, Brief(cause), cause)
	}
	for _, reason := range constantsOf[scheduling.PendingReason](t, "../../../scheduling/forecast.go", "PendingReason") {
		assert.NotEmpty(t, Sentence(reason, Usual), reason)
	}
}

func TestNoWordingHidesAnother(t *testing.T) {
	for _, w := range wordings {
		assert.Equal(t, w, wordingOf(w.reason, w.variant))
	}
}
