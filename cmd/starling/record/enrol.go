package record

import (
	"strings"

	"github.com/spf13/cobra"

	"starling/api/wire"
	"starling/cmd/starling/internal/cli"
	"starling/cmd/starling/internal/display"
)

func NewEnrol(a *cli.App) *cobra.Command {
	var name, parent, investigator string
	cmd := &cobra.Command{
		Use:   "enrol OWNER",
		Short: "Label a proposal or programme, and set its programme or TAG",
		Long: `Set the name and the parent of OWNER, such as a proposal or a programme. The parent
is a programme or a time allocation group (TAG). This command is for operators and
accountants. A TAG contains programmes, and a
programme contains proposals. The limit of a TAG or a programme applies to all its
proposals together.

If you give only --name, OWNER is renamed but not moved. If you give only --in,
OWNER is moved but not renamed. Without any flag, OWNER is removed from its
programme or TAG.`,
		Example: `  starling enrol proposal:P-7 --name "Deep field" --in programme:surveys`,
		Args:    cobra.ExactArgs(1),
		RunE: func(cmd *cobra.Command, args []string) error {
			record := wire.Enrolment{Name: name}
			if cmd.Flags().Changed("investigator") {
				record.Investigator = &investigator
			} else if name == "" && parent == "" {
				const effect = "the owner is removed from its programme or TAG"
				a.WarnIfEmpty(cmd, "in", effect)
				a.WarnIfEmpty(cmd, "name", effect)
			}
			var err error
			if record.Owner, err = ownerOf(args[0]); err != nil {
				return err
			}
			if parent != "" {
				if record.Parent, err = ownerOf(parent); err != nil {
					return err
				}
			}
			c, err := a.Connect()
			if err != nil {
				return err
			}
			answer, err := c.Enrol(cmd.Context(), record)
			if err != nil {
				return explainOldSite(err, "an investigator", "/investigator")
			}
			if a.ForPrograms() {
				return a.WriteDocument(answer)
			}
			text := display.Clean(strings.TrimSpace(answer.Owner.String() + " " + answer.Name))
			if !answer.Parent.IsZero() {
				text += ", part of " + display.Clean(answer.Parent.String())
			}
			if answer.Investigator != "" {
				text += ", investigator " + display.Clean(answer.Investigator)
			}
			cli.Say(a.Out, "%s", text)
			return nil
		},
	}
	f := cmd.Flags()
	f.StringVar(&name, "name", "", "a display name")
	f.StringVar(&investigator, "investigator", "", `a proposal's principal investigator, as a label that gives no rights; "" clears it`)
	f.StringVar(&parent, "in", "", "the parent of OWNER: programme:ID or tag:ID")
	return cmd
}
