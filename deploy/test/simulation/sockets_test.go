package simulation

import (
	"fmt"
	"testing"

	"github.com/stretchr/testify/assert"

	"starling/node/config"
)

func TestPromise13CommandsGoOnWithFewerConnections(t *testing.T) {
	simulate(t, 1, func(t *testing.T, f *federation) {
		for i := range 200 {
			f.file(fmt.Sprint("many/", i), fmt.Sprint(i))
		}
		f.a.do(alice, "cancel %s", f.a.submit(alice, "--each %s -- sim each 1h", f.path("many/*")))
		f.a.do(alice, "cp -r %s home:", f.path("many"))
		f.a.do(alice, "rm home:many/*")
		assert.Empty(t, f.a.do(alice, "ls home:many/"))
	}, func(c *config.Config) { c.Limits.SocketsPerAddress = 20 })
}
