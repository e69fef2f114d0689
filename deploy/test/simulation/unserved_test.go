package simulation

import (
	"testing"

	"github.com/stretchr/testify/assert"
)

func TestPromise13AUserTakesHerFilesFromASiteThatNoLongerServesHer(t *testing.T) {
	simulate(t, 3, func(t *testing.T, f *federation) {
		table := f.file("table", "1 2 3")
		for _, s := range f.sites {
			s.do(alice, "cp %s home@a:%s/", table, s.name)
		}
		f.a.kill()
		f.a.config.Policy.Serves.Users = []string{operator.User}
		f.a.start()
		f.settle()
		for _, s := range f.sites {
			assert.Contains(t, s.do(alice, "ls home@a:%s", s.name), "table")
			s.do(alice, "cp -r home@a:%s %s", s.name, f.path("fetched")+"/")
			assert.Equal(t, "1 2 3", readTree(f.path("fetched"))[s.name+"/table"])
			s.refusesWith(alice, "doesn't serve you", "cp %s home@a:", table)
			s.refusesWith(alice, "doesn't serve you", "run --detach --site b --data home@a:%s/table -- sim fit 1s", s.name)
			s.do(alice, "rm -r home@a:%s", s.name)
		}
		assert.Empty(t, f.b.do(alice, "ls home@a:"))
	})
}
