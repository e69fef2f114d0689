package skaha

import (
	"bytes"
	"io"
	"net/http"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"starling/node/executor/executortest"
	"starling/node/executor/skaha/skahatest"
)

// observed passes each answer of the platform through a function.
type observed struct {
	http.RoundTripper
	change func(method string, body []byte) []byte
}

func (o observed) RoundTrip(r *http.Request) (*http.Response, error) {
	answer, err := o.RoundTripper.RoundTrip(r)
	if err != nil {
		return nil, err
	}
	defer answer.Body.Close()
	body, err := io.ReadAll(answer.Body)
	answer.Body = io.NopCloser(bytes.NewReader(o.change(r.Method, body)))
	return answer, err
}

func TestPromise24ACancelledJobIsListedWhileItsProgramSaves(t *testing.T) {
	t.Parallel()
	for _, status := range []string{"Running", "Pending"} { // the platform may be late to see a start
		t.Run(status, func(t *testing.T) {
			t.Parallel()
			var afterDelete func()
			_, s := platform(t, skahatest.Options{}, func(o *Options) {
				o.HTTP.Transport = observed{o.HTTP.Transport, func(method string, body []byte) []byte {
					if method == http.MethodDelete {
						afterDelete()
					}
					return bytes.ReplaceAll(body, []byte("Running"), []byte(status))
				}}
			})
			job := jobOf(t, s, executortest.Despatch("a", containing("sh", "-c", "trap '' TERM; echo ready; sleep 600")))
			afterDelete = func() {
				all, err := s.List(t.Context())
				require.NoError(t, err)
				assert.Contains(t, all, job.Name)
			}
			require.NoError(t, s.Submit(t.Context(), job))
			require.Eventually(t, func() bool { return printed(t, job) != "" }, await, look)
			require.NoError(t, s.Cancel(t.Context(), job.Name, 0))
			afterDelete()
		})
	}
}
