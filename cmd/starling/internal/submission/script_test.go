package submission

import (
	"os"
	"testing"

	"github.com/spf13/cobra"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"starling/cmd/starling/internal/cli"
)

func TestEnvGetsTheQuotedWordsOfAScriptsFirstLineWhole(t *testing.T) {
	t.Chdir(t.TempDir())
	var a cli.App
	a.Getenv = func(string) string { return "" }
	require.NoError(t, os.WriteFile("lib", nil, 0o600))
	for line, want := range map[string][]string{
		`#!/usr/bin/env -S sh lib "b  c"`:       {"/usr/bin/env", "sh", "lib", "b  c", "sum"},
		`#!/usr/bin/env -S awk --file="lib" -f`: {"/usr/bin/env", "awk", "--file=lib", "-f", "sum"},
		`#!/usr/bin/env -S sh lib "${HOME}"`:    {"/usr/bin/env", "-S", `sh lib "${HOME}"`, "sum"},
		`#!/usr/bin/env -S awk -v "a=b  c" -f`:  {"/usr/bin/env", "-S", `awk -v "a=b  c" -f`, "sum"},
		`#!/usr/bin/env -S awk -f`:              {"/usr/bin/env", "-S", "awk", "-f", "sum"},
		`#!/usr/bin/env -S perl -I${HOME}/lib`:  {"/usr/bin/env", "-S", "perl -I${HOME}/lib", "sum"},
		`#!/usr/bin/env -S sh -e\_-u`:           {"/usr/bin/env", "-S", `sh -e\_-u`, "sum"},
		`#!/usr/bin/env -S sh -e # strict`:      {"/usr/bin/env", "-S", "sh -e # strict", "sum"},
		`#!/usr/bin/env -S awk -F\t -f lib -f`:  {"/usr/bin/env", "-S", "awk", `-F\t`, "-f", "lib", "-f", "sum"},
		`#!/usr/bin/env -Ssh "b"`:               {"/usr/bin/env", "-S", `sh "b"`, "sum"},
		`#!/usr/bin/env -iS sh lib "b"`:         {"/usr/bin/env", "-i", "sh", "lib", "b", "sum"},
		`#!/usr/bin/env --split-string=sh "b"`:  {"/usr/bin/env", "-S", `sh "b"`, "sum"},
	} {
		require.NoError(t, os.WriteFile("sum", []byte(line+"\n"), 0o700))
		command, err := new(Request).script(&a, &cobra.Command{}, []string{"sum"})
		require.NoError(t, err)
		assert.Equal(t, want, command)
	}
}
