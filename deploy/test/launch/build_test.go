package launch

import (
	"os/exec"
	"sync/atomic"
	"testing"

	"github.com/stretchr/testify/assert"
)

// Who builds next waits, and go itself reads the repository meanwhile.
func TestOneBuildsAtATime(t *testing.T) {
	release := alone()
	var released atomic.Bool
	next := make(chan bool)
	go func() {
		defer alone()()
		next <- released.Load()
	}()
	said, err := exec.Command("go", "list", "-m").CombinedOutput()
	assert.NoError(t, err, "%s", said)
	released.Store(true)
	release()
	assert.True(t, <-next, "both have built")
}
