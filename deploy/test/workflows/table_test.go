package workflows

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

// casacore is Debian's python3-casacore.
func TestPromise14AMeasurementSetThatASessionHasChangedOpensHere(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	for name, script := range map[string]string{
		"observe.py": `ms = default_ms("obs.ms", maketabdesc(makearrcoldesc("DATA", 0j, shape=[4, 2])))
ms.addrows(100)
ms.putcol("DATA", numpy.ones((100, 4, 2), complex))
table("obs.ms/ANTENNA", readonly=False, ack=False).addrows(3)`,
		"calibrate.py": `ms = table("obs.ms", readonly=False, ack=False)
ms.addcols(makecoldesc("CORRECTED_DATA", ms.getcoldesc("DATA")), {"TYPE": "TiledColumnStMan", "NAME": "corrected", "SPEC": {}})
ms.putcol("CORRECTED_DATA", 2 * ms.getcol("DATA"))`,
		"inspect_ms.py": `ms = table("obs.ms", ack=False)
print(ms.getcol("DATA").sum().real, ms.getcol("CORRECTED_DATA").sum().real, table(ms.getkeyword("ANTENNA"), ack=False).nrows())`,
	} {
		require.NoError(t, os.WriteFile(filepath.Join(dir, name), []byte("import numpy\nfrom casacore.tables import *\n"+script+"\n"), 0o600))
	}

	well(t, types(t, dir, "python3 observe.py"))
	well(t, types(t, dir, "starling run --workdir . --sync -- /usr/bin/python3 calibrate.py", "STARLING_NODE="+started(t)[0].URL))
	well(t, types(t, dir, "python3 inspect_ms.py > found"))

	assert.Equal(t, "800.0 1600.0 3\n", read(t, dir, "found"))
}
