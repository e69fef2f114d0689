package flock

import (
	"net/http"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"starling/node/config"
)

func TestATaskKeepsItsIdWhenItsSiteIsLost(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		f := newFlock(t, 3, func(_ int, c *config.Config) { c.Sessions.Takeover = 10 * time.Second })
		eventually(t, "all to vote", func() bool {
			voters := 0
			for _, k := range f.nodes[0].known() {
				if k.Member != nil && (k.Member.Role == "voter" || k.Member.Role == "leader") {
					voters++
				}
			}
			return voters == len(f.nodes)
		})
		for _, n := range f.nodes {
			n.accept(alice, n.ask(alice, work{cores: 8, seconds: 20}, "Starling-Site", n.name).Offers[0].id())
		}
		var task struct{ ID, Name, State string }
		created := f.nodes[0].do(alice, "POST", "/ga4gh/tes/v1/tasks", object{
			"name": "fit", "executors": list{object{"image": "example.org/nothing:1", "command": list{"true"}}},
		})
		require.Equal(t, http.StatusOK, created.status, "%s", created.body)
		created.into(t, &task)
		lost := f.owner(task.ID)
		others := f.but(lost)
		eventually(t, "the task to be on record", func() bool {
			var log struct{ Outbox struct{ Depth int } }
			lost.get(operator, "/federation/log", &log)
			return log.Outbox.Depth == 0
		})
		lost.kill()

		var told []string
		eventually(t, "the task to be complete", func() bool {
			if a := others[0].do(alice, "GET", "/ga4gh/tes/v1/tasks/"+task.ID, nil); a.status == http.StatusOK {
				a.into(t, &task)
				told = append(told, task.State)
			}
			return task.State == "COMPLETE"
		})
		assert.Contains(t, told, "QUEUED")
		eventually(t, "the other node to tell the same", func() bool {
			others[1].get(alice, "/ga4gh/tes/v1/tasks/"+task.ID+"?view=FULL", &task)
			return task.Name == "fit" && task.State == "COMPLETE"
		})
	})
}
