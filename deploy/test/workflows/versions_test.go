package workflows

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

func TestAnEngineThatWouldFailIsRefusedWithTheReason(t *testing.T) {
	t.Parallel()
	installed(t, "snakemake", "toil-cwl-runner", "cwltool", "bwrap")
	const cwl = "-f hubble.cwl --params hubble.yaml --engine "
	const snakemake, toil = "-f Snakefile", cwl + "toil-cwl-runner"
	version := func(number string) map[string]string {
		return map[string]string{"tes.py": "", "snakemake-" + number + ".dist-info/METADATA": "Name: snakemake\nVersion: " + number + "\n"}
	}
	for name, c := range map[string]struct {
		engine, run, why string
		files            map[string]string // first in the engine's PATH and PYTHONPATH
		hidden           bool              // the sandbox doesn't show them
	}{
		"too old":         {"snakemake", snakemake, "it has the version 6.15.5, and Starling runs those from 7.21 to 9", version("6.15.5"), false},
		"too new":         {"snakemake", snakemake, "it has the version 10.0.0, and Starling runs those from 7.21 to 9", version("10.0.0"), false},
		"no plugin":       {"snakemake", snakemake, "snakemake-executor-plugin-tes", version("9.1.0"), false},
		"no batch system": {"toil-cwl-runner", toil, "toil-batch-system-tes", map[string]string{"toil/__init__.py": "", "tes.py": ""}, false},
		"hidden module":   {"toil-cwl-runner", toil, "py-tes", map[string]string{"tes.py": ""}, true},
		"hidden program":  {"mine", cwl + "mine", "executor.process.visible", map[string]string{"mine": "#!/bin/sh\n"}, true},
		"no interpreter":  {"cwltool", cwl + "cwltool", "/nonexistent/python", map[string]string{"cwltool": "#!/nonexistent/python\n"}, false},
	} {
		t.Run(name, func(t *testing.T) {
			parent := seen
			if c.hidden {
				parent = home
			}
			files, err := os.MkdirTemp(parent, "starling-engine-")
			require.NoError(t, err)
			defer os.RemoveAll(files)
			put(t, files, c.files)
			well(t, types(t, files, "chmod -R a+rx ."))

			dir, site := t.TempDir(), &sites{}
			saveExamples(t, dir)
			save(t, dir, "Snakefile", "")
			const engines = "engines: [{name: %s, environment: {PATH: '%s:/usr/bin', PYTHONPATH: '%[2]s:%s/loopback'}, %s}]"
			description := map[string]string{"mine": "type: CWL, command: [mine, '{workflow}']"}[c.engine]
			save(t, dir, "a.yaml", fmt.Sprintf(engines, c.engine, files, modules, description))
			node, err := site.AddNamed("a", program, t.TempDir(), "--config", filepath.Join(dir, "a.yaml"))
			require.NoError(t, err)
			require.NoError(t, node.Start())
			defer node.Kill()
			ctx, cancel := context.WithTimeout(t.Context(), patience)
			defer cancel()
			require.NoError(t, node.Ready(ctx))

			run := types(t, dir, "starling run "+c.run, "STARLING_NODE="+node.URL)
			assert.Equal(t, 1, ends(t, run))
			assert.Regexp(t, "its "+c.engine+" can't be used: .*"+c.why, strings.Join(strings.Fields(run.Said()), " "))
		})
	}
}
