package workflows

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"sync"
	"testing"

	"github.com/stretchr/testify/require"

	"starling/deploy/test/launch"
)

// sites are three nodes that belong together, started for the first test that needs them.
type sites struct {
	once  sync.Once
	wrong error
	launch.Federation
}

// federations has the sites of each installation of the engines.
var federations = map[string]*sites{"debian": {}, "pypi": {}}

// started returns the three sites.
func started(t *testing.T) []*launch.Member {
	t.Helper()
	engines := enginesOf(t)
	federation := federations[engines.name]
	federation.once.Do(func() { federation.wrong = federation.start(engines) })
	require.NoError(t, federation.wrong)
	return federation.Nodes
}

// configuration is that of a site. Each has a store of its own, and a machine that stands for
// the images of the engines.
const configuration = `
capacity: {cores: 8, memory: 16, storage: 100, gpus: 0}
placement: {deadline: 1m}
stores: [{name: shared, directory: %[1]s, mount: true}]
executor: {process: {images: ["snakemake/*", "*/ucsc_cgl/toil", "lofar/pipeline"], %[2]s}}
`

// only is what differs at a site. The first runs no steps of workflows that work in a home.
var only = map[string]string{
	"a": `policy: {rules: [{name: steps, when: 'data.exists(d, d.location.contains("/home/.runs/"))', then: deny}]}`,
}

func (s *sites) start(engines installation) error {
	dir := filepath.Join(home, engines.name)
	ctx, cancel := context.WithTimeout(context.Background(), patience)
	defer cancel()
	for _, name := range []string{"a", "b", "c"} {
		if err := errors.Join(os.MkdirAll(dir, 0o755), os.MkdirAll(shared(name), 0o755)); err != nil {
			return err
		}
		config := filepath.Join(dir, name+".yaml")
		if err := os.WriteFile(config, fmt.Appendf(nil, configuration+only[name], shared(name), engines.processKeys()), 0o600); err != nil {
			return err
		}
		m, err := s.AddNamed(name, program, dir, "--config", config)
		if err != nil {
			return err
		}
		if err := errors.Join(m.Start(), m.Ready(ctx)); err != nil {
			return err
		}
	}
	return s.Acquainted(ctx)
}

// shared is the directory of a site's store.
func shared(name string) string { return filepath.Join(home, "shared-"+name) }

func (s *sites) stop() (err error) {
	for _, m := range s.Nodes {
		if m.Ended() != nil {
			err = errors.Join(err, m.Stop(patience))
		}
	}
	return err
}
