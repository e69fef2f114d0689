package sessions

import (
	"cmp"
	"strconv"
	"strings"

	"github.com/spf13/cobra"

	"starling/api/client"
	"starling/api/wire"
	"starling/cmd/starling/internal/cli"
	"starling/cmd/starling/internal/display"
)

func NewSoftware(a *cli.App) *cobra.Command {
	cmd := &cobra.Command{
		Use:   "software [SEARCH]",
		Short: "List the programs that you can run by name, without an image",
		Long: `List the programs that you can run by name, as in --image ska:wsclean@3.4. Without the
version, you get the newest stable version. With SEARCH, the list shows only the programs
whose name or description contains that text.`,
		Example: `  starling software wsclean
  starling run --image ska:wsclean@3.4 -- wsclean --version`,
		Args:              cobra.ArbitraryArgs,
		ValidArgsFunction: cobra.NoFileCompletions,
		RunE: func(cmd *cobra.Command, args []string) error {
			c, err := a.Connect()
			if err != nil {
				return err
			}
			search := strings.Join(args, " ")
			list, err := c.Software(cmd.Context(), search)
			if err != nil {
				return err
			}
			if a.ForPrograms() {
				return a.WriteDocument(list)
			}
			nothing := "no software is known"
			if search != "" {
				nothing = "no software has " + strconv.Quote(search) + " in its name or description"
			}
			if len(list.Messages) > 0 {
				nothing = "no software was found" // the messages say why
			}
			if err := a.WriteTable(softwareTable(list.Software), nothing); err != nil {
				return err
			}
			for _, message := range list.Messages {
				cli.Say(a.Err, "! %s", message)
			}
			return nil
		},
	}
	cmd.AddCommand(newRegister(a))
	return cmd
}

// softwareTable has a row for each version, and the description below the first of each program.
func softwareTable(list []wire.Program) *display.Table {
	t := display.NewTable(
		display.Column{Name: "name", Flexible: true},
		display.Column{Name: "version"},
		display.Column{Name: "status", Optional: true},
		display.Column{Name: "for", Optional: true},
		display.Column{Name: "cores", Right: true, Optional: true},
		display.Column{Name: "memory", Right: true, Optional: true},
		display.Column{Name: "gpu", Optional: true},
	)
	told := ""
	for _, p := range list {
		cores, memory, gpu, machine := "", "", "", p.Architecture
		if p.Cores > 0 {
			cores = strconv.FormatInt(p.Cores, 10)
		}
		if p.Memory > 0 {
			memory = strconv.FormatInt(p.Memory, 10) + " GiB"
		}
		if p.GPU {
			gpu = "yes"
		}
		if p.Format == wire.Singularity {
			machine = strings.TrimSpace("singularity " + machine)
		} else if machine == "amd64" { // as nearly all are
			machine = ""
		}
		t.Add(p.Name, cmp.Or(p.Version, "-"), string(p.Status), machine, cores, memory, gpu)
		if about := p.Name + p.Description; about != told && p.Description != "" {
			t.Below(p.Description)
			told = about
		}
	}
	return t
}

func newRegister(a *cli.App) *cobra.Command {
	var r client.SoftwareRegistration
	cmd := &cobra.Command{
		Use:     "register IMAGE",
		Short:   "Register an image, so that others can find it",
		Example: `  starling software register images.canfar.net/skaha/carta:5.0`,
		Args: func(_ *cobra.Command, args []string) error {
			if len(args) != 1 {
				return cli.Usage("name the image to register, such as images.example.org/wsclean:3.4")
			}
			return nil
		},
		ValidArgsFunction: cobra.NoFileCompletions,
		RunE: func(cmd *cobra.Command, args []string) error {
			c, err := a.Connect()
			if err != nil {
				return err
			}
			r.Image = args[0]
			done, err := c.RegisterSoftware(cmd.Context(), r)
			if err != nil {
				return err
			}
			if a.ForPrograms() {
				return a.WriteDocument(done)
			}
			cli.Say(a.Out, "%s lists %s", done.Service, done.Image)
			return nil
		},
	}
	cmd.Flags().StringVar(&r.Service, "service", "", "the catalogue that will list the image (default: the first catalogue that accepts images)")
	return cmd
}
