package submission

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"starling/cmd/starling/internal/cli"
	"starling/cmd/starling/internal/upload"
)

func TestARerunWarnsThatItKeepsTheOldInterpreter(t *testing.T) {
	script, sources := filepath.Join(t.TempDir(), "job.sh"), []*upload.Source{{}}
	warningFor := func(text string) string {
		require.NoError(t, os.WriteFile(script, []byte(text), 0o644))
		var said strings.Builder
		warnOfEditedDirectives(&cli.App{Err: &said}, sources)
		return said.String()
	}
	assert.Empty(t, warningFor("#!/bin/sh\ntrue\n"))
	noteScript(sources, script)
	assert.Empty(t, warningFor("#!/bin/sh\nfalse\n"))
	assert.Contains(t, warningFor("#!/bin/bash -e\ntrue\n"), "the #! line of job.sh has changed")
}
