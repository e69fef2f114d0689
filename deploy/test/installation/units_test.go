//go:build docker

package installation

import (
	"path/filepath"
	"testing"

	"github.com/moby/moby/api/types/container"
	"github.com/stretchr/testify/require"
)

// withThisMachinesSoftware lends a machine MPI, Dask, Jupyter and cwltool, which would take minutes to copy.
func withThisMachinesSoftware(c *container.HostConfig) {
	for _, dir := range []string{"/usr", "/etc/openmpi"} {
		c.Binds = append(c.Binds, dir+":"+dir+":ro")
	}
	c.Tmpfs["/usr/local"] = "exec,mode=755"
	c.Devices = []container.DeviceMapping{{PathOnHost: "/dev/net/tun", PathInContainer: "/dev/net/tun", CgroupPermissions: "rw"}}
}

func TestEveryKindOfJobRunsUnderTheUnits(t *testing.T) {
	m := newSite(t).boot("broker.uksrc.example", withThisMachinesSoftware)
	units, err := filepath.Glob(repository + "/deploy/systemd/starling*")
	require.NoError(t, err)
	m.bring(append(units, "units.sh", only(t, filepath.Join(dist, "*.tar.gz")))...)
	m.types("tar -C /usr/local --strip-components=1 -xzf starling-*.tar.gz")
	m.types("sh units.sh files array image machines batch restart mpi dask own_executor workflow notebook")
}
