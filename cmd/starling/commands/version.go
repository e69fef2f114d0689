package commands

import (
	"runtime"

	"github.com/spf13/cobra"

	"starling/cmd/starling/internal/cli"
)

func newVersion(a *cli.App) *cobra.Command {
	return &cobra.Command{
		Use:   "version",
		Short: "Show Starling's version",
		Args:  cobra.NoArgs,
		RunE: func(*cobra.Command, []string) error {
			at := cli.Built("vcs.time")
			if a.ForPrograms() {
				return a.WriteDocument(versionDocument{cli.Version(), at, runtime.Version(), runtime.GOOS, runtime.GOARCH})
			}
			of := ""
			if at != "" {
				of = " of " + at
			}
			cli.Say(a.Out, "starling %s%s, %s, %s/%s", cli.Version(), of, runtime.Version(), runtime.GOOS, runtime.GOARCH)
			return nil
		},
	}
}

type versionDocument struct {
	Version string `json:"version"`
	Time    string `json:"time,omitempty"` // of its commit
	Go      string `json:"go"`
	OS      string `json:"os"`
	Arch    string `json:"arch"`
}
