package sessions

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"net/url"
	"path/filepath"
	"strings"

	"github.com/spf13/cobra"

	"starling/api/client"
	"starling/api/ivoa"
	"starling/cmd/starling/internal/cli"
	"starling/cmd/starling/internal/submission"
	"starling/federation/text"
)

// CWLRunner is the name that CWL gives to the default runner of a machine.
const CWLRunner = "cwl-runner"

// exitUnsupported is the exit status of a CWL runner that lacks a required feature.
const exitUnsupported = 33

func NewCWLRunner(a *cli.App) *cobra.Command {
	r := &run{}
	cmd := &cobra.Command{
		Use:   CWLRunner + " [flags] WORKFLOW [PARAMETERS]",
		Short: "Run a CWL workflow, with the standard command line of CWL",
		Long: `Run a CWL workflow or tool at the best site, with the standard options of a CWL runner.
The outputs are downloaded to --outdir, and printed as JSON. If you make a link named
cwl-runner to the starling program, running that link is the same as running starling
cwl-runner.

The exit status is 0 on success, and 33 if the workflow requires a feature that no
site has. Ctrl-C cancels the run.`,
		Example: `  starling cwl-runner --outdir results --cores 8 workflow.cwl in.yaml`,
		Version: cli.Version(),
		Args:    cobra.RangeArgs(1, 2),
		RunE: func(cmd *cobra.Command, args []string) error {
			r.NameCWL(args[0], strings.Join(args[1:], ""))
			session, err := r.Take(cmd.Context(), a, cmd, nil)
			var no *client.Refused
			if errors.As(err, &no) {
				return cwlNo(a, no.Offers)
			}
			if err != nil || session == nil {
				return err
			}
			return r.finishCWL(cmd.Context(), a, session)
		},
	}
	r.WorkflowFlags(cmd)
	cmd.Flags().StringVar(&r.dir, "outdir", ".", "directory for the outputs")
	cmd.Flags().BoolVar(&r.quiet, "quiet", false, "print no messages, unless the run fails")
	_ = cmd.MarkFlagDirname("outdir")
	return cmd
}

// cwlNo goes by the words of the refusal, since released nodes have no other sign of a requirement that no site meets, and
// scripts rely on the exit status.
func cwlNo(a *cli.App, set *ivoa.OfferSet) error {
	printNo(a.WithTables(a.Err, a.ErrWidth), set)
	for _, m := range messagesOf(&set.Component) {
		if strings.Contains(m.Text, "DockerRequirement") || strings.Contains(m.Text, "has the requirement") {
			return cli.Ended(exitUnsupported)
		}
	}
	return cli.ErrSaid
}

// finishCWL waits for a run, and delivers its outputs.
func (r *run) finishCWL(ctx context.Context, a *cli.App, session *ivoa.Session) error {
	c, err := a.Connect()
	if err != nil {
		return err
	}
	id, notes := session.UUID(), a
	var held bytes.Buffer
	if r.quiet {
		notes = a.WithNotes(&held, 0)
	}
	cli.Say(notes.Err, "accepted %s", id)
	session, told, err := followWorkflow(notes, ctx, c, session)
	if errors.Is(err, context.Canceled) {
		within, end := context.WithTimeout(context.WithoutCancel(ctx), submission.GivingBack)
		defer end()
		if _, failed := c.SetPhase(within, id, ivoa.SessionCancelled); failed != nil {
			cli.Say(a.Err, "the run may still be running: %v\n`starling cancel %s` stops it", failed, id)
		}
	}
	if err != nil {
		return cancelIfBlocked(ctx, c, err)
	}
	if session.Phase != ivoa.SessionCompleted {
		_, _ = held.WriteTo(a.Err)
		tellWorkflowEnd(a, ctx, c, session, told)
		if session.ExitCode != nil && *session.ExitCode == exitUnsupported {
			return cli.Ended(exitUnsupported)
		}
		return cli.ErrSaid
	}
	tellWorkflowEnd(notes, ctx, c, session, told)
	dir, err := filepath.Abs(r.dir)
	if err != nil {
		return err
	}
	var outputs bytes.Buffer
	if err := c.CopyOutput(ctx, id, client.Stdout, false, &outputs); err != nil {
		return err
	}
	if _, err := fetchBelow(a, ctx, c, id, engineDirectory+"outputs/", dir); err != nil {
		return err
	}
	_, err = a.Out.Write(localOutputs(outputs.Bytes(), dir))
	return err
}

// sitePath is the beginning of a member that says where an output was at the site.
var sitePath = text.Pattern(`("(?:location|path|dirname)":\s*")(file://)?/workflow/outputs([/"])`)

// localOutputs points the engine's outputs to dir. It edits the text, so that all else stays as
// the engine wrote it: long numbers, and NaN.
func localOutputs(outputs []byte, dir string) []byte {
	return sitePath().ReplaceAllFunc(outputs, func(found []byte) []byte {
		parts, place := sitePath().FindSubmatch(found), dir
		if len(parts[2]) > 0 {
			place = (&url.URL{Scheme: "file", Path: dir}).String()
		}
		quoted, _ := json.Marshal(place) // a string can always be written
		return bytes.Join([][]byte{parts[1], quoted[1 : len(quoted)-1], parts[3]}, nil)
	})
}
