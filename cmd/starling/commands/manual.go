//go:build !client

package commands

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"

	"github.com/spf13/cobra"
)

// manualWidth leaves room for the margin of man on a screen of 80 columns.
const manualWidth = 72

// newManual writes manual pages, for packages and for docs/reference.
func newManual() *cobra.Command {
	var markdown bool
	cmd := &cobra.Command{
		Use:    "manual DIRECTORY",
		Short:  "Write the manual pages of all commands into a directory",
		Hidden: true,
		Args:   cobra.ExactArgs(1),
		RunE: func(cmd *cobra.Command, args []string) error {
			if markdown {
				return writeReference(cmd.Root(), args[0])
			}
			return writeManual(cmd.Root(), args[0])
		},
	}
	cmd.Flags().BoolVar(&markdown, "markdown", false, "write the reference of commands and configuration keys instead")
	return cmd
}

func writeManual(cmd *cobra.Command, dir string) error {
	name := strings.ReplaceAll(cmd.CommandPath(), " ", "-")
	err := os.WriteFile(filepath.Join(dir, name+".1"), []byte(manualPage(cmd, name)), 0o644)
	for _, c := range cmd.Commands() {
		if c.IsAvailableCommand() {
			err = errors.Join(err, writeManual(c, dir))
		}
	}
	return err
}

// manualPage is what --help says, as man shows it.
func manualPage(cmd *cobra.Command, name string) string {
	var page strings.Builder
	fmt.Fprintf(&page, ".TH %q 1 \"\" \"Starling\" \"User Commands\"\n.SH NAME\n%s \\- %s\n.SH SYNOPSIS\n", strings.ToUpper(name), manualText(name), manualText(cmd.Short))
	verbatim := func(text string) {
		fmt.Fprintf(&page, ".nf\n%s\n.fi\n", manualText(strings.Trim(text, "\n")))
	}
	verbatim(cmd.UseLine())
	for _, part := range []struct{ name, text string }{
		{"DESCRIPTION", cmd.Long}, {"EXAMPLES", cmd.Example}, {"OPTIONS", strings.TrimPrefix(flagHelp(cmd, manualWidth), "Flags:\n")},
		{"OPTIONS OF ALL COMMANDS", flagUsages(cmd.InheritedFlags(), 0)},
	} {
		if part.text != "" {
			fmt.Fprintf(&page, ".SH %s\n", part.name)
			verbatim(part.text)
		}
	}
	var others []string
	for _, c := range cmd.Commands() {
		if c.IsAvailableCommand() {
			others = append(others, name+"-"+c.Name()+"(1)")
		}
	}
	if len(others) > 0 {
		fmt.Fprintf(&page, ".SH SEE ALSO\n%s\n", manualText(strings.Join(others, ", ")))
	}
	return page.String()
}

// manualText keeps a text from being read as roff.
func manualText(text string) string {
	text = strings.NewReplacer(`\`, `\e`, "-", `\-`).Replace(text)
	lines := strings.Split(text, "\n")
	for i, line := range lines {
		if strings.HasPrefix(line, ".") || strings.HasPrefix(line, "'") {
			lines[i] = `\&` + line
		}
	}
	return strings.Join(lines, "\n")
}
