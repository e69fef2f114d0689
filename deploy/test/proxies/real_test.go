//go:build real

package proxies

import (
	"strings"
	"testing"

	"starling/deploy/test/launch"
	"starling/deploy/test/upstream"
)

func (s *site) traefik(edit func(string) string) *launch.Process {
	here := strings.NewReplacer(`":443"`, s.public, "127.0.0.1:7733", s.node.Address, "/etc/traefik/", s.dir+"/")
	write(s.t, s.dir, "starling.yaml", here.Replace(s.shipped("traefik/starling.yaml")))
	static := write(s.t, s.dir, "traefik.yaml", edit(here.Replace(s.shipped("traefik/traefik.yaml"))))
	return &launch.Process{Program: upstream.Directory(s.t, "traefik") + "/bin/traefik", Arguments: []string{"--configFile", static}, Log: s.dir + "/traefik.log"}
}

func TestRealTraefik(t *testing.T) {
	s := newSite(t)
	s.use(s.traefik(strings.Clone))
}

// Its default is a minute, and the same as this for a file that takes longer.
func TestRealTraefikThatCutsUploadsOff(t *testing.T) {
	s := newSite(t)
	s.putInFront(s.traefik(strings.NewReplacer("readTimeout: 0", "readTimeout: 300ms").Replace))
	s.do(`await starling health; head -c 1500000000 /dev/urandom >cube; starling cp cube home:; starling cp home:cube - | cmp - cube`)
	if requests := strings.Count(s.node.Said(), "method=POST"); requests < 6 {
		t.Errorf("the upload took only %d requests, so it was hardly cut off", requests)
	}
}
