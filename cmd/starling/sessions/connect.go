package sessions

import (
	"fmt"
	"net/url"
	"path"
	"strings"

	"github.com/spf13/cobra"

	"starling/api/client"
	"starling/api/ivoa"
	"starling/cmd/starling/internal/cli"
)

func NewConnect(a *cli.App) *cobra.Command {
	here := false
	cmd := &cobra.Command{
		Use:   "connect JOB [NAME]",
		Short: "Print a link to a notebook or another page that a job serves",
		Long: `Print a link that opens a job's notebook, or another page that the job serves, in a
browser. The link works only once, and expires after one minute. A browser that has
opened the link has access to the page until the job ends.

Give NAME if the job has several such pages. The link points to your own node, even if
another site runs the job.

With --forward, starling connect serves the job's pages at an address on your own
machine until you press Ctrl-C. Forwarding works with every node, but only for browsers
on this machine.`,
		Args:              sessionAndName,
		ValidArgsFunction: completeSessions(a, ivoa.SessionRunning),
		RunE: func(cmd *cobra.Command, args []string) error {
			c, err := a.Connect()
			if err != nil {
				return err
			}
			id, err := findStarted(a, cmd.Context(), c, args[0], ivoa.SessionRunning)
			if err != nil {
				return err
			}
			name := ""
			if len(args) == 2 {
				name = args[1]
			} else {
				session, err := c.Session(cmd.Context(), id)
				if err != nil {
					return err
				}
				page := pageOf(session)
				if page == "" && isNotebook(session) && !client.Terminal(session.Phase) {
					name = notebookConnector
					page, err = awaitNotebook(cmd.Context(), c, id)
				} else if page == "" {
					name, err = onlyConnector(session)
				}
				if err != nil {
					return err
				}
				if page != "" && a.ForPrograms() {
					return a.WriteDocument(map[string]string{"url": page})
				}
				if page != "" {
					cli.Say(a.Out, "%s", page)
					return nil
				}
			}
			return sayConnect(a, cmd.Context(), c, id, name, here)
		},
	}
	cmd.Flags().BoolVar(&here, "forward", false, "show the pages to a browser on this machine, until Ctrl-C")
	return cmd
}

// sessionAndName wants a session, and takes a connector's name.
func sessionAndName(cmd *cobra.Command, args []string) error {
	if len(args) == 2 {
		args = args[:1]
	}
	return cli.One("a job")(cmd, args)
}

// onlyConnector is the name of the one connector that a browser can enter, or
// says which there are.
func onlyConnector(session *ivoa.Session) (string, error) {
	var open, all []string
	for _, c := range session.Connectors {
		name, ok := connectorName(c.Location)
		switch {
		case c.Protocol == "TCP":
			all = append(all, fmt.Sprintf("%s (TCP, from within the site's network)", c.Location))
		case ok:
			all = append(all, fmt.Sprintf("%s (%s)", name, c.Status))
			if c.Status == ivoa.ConnectorAvailable {
				open = append(open, name)
			}
		}
	}
	switch {
	case len(open) == 1:
		return open[0], nil
	case len(open) > 1:
		return "", fmt.Errorf("job %s serves several pages or ports; name one: %s", session.UUID(), strings.Join(open, ", "))
	case len(all) > 0:
		return "", fmt.Errorf("job %s is %s, and none of its connectors can be opened in a browser: %s", session.UUID(), session.Phase, strings.Join(all, ", "))
	}
	return "", fmt.Errorf("job %s is %s and has no connector that a browser can open", session.UUID(), session.Phase)
}

// connectorName reads a connector's name from where it is:
// …/sessions/{uuid}/connect/{name}/.
func connectorName(location string) (string, bool) {
	u, err := url.Parse(location)
	if err != nil || path.Base(path.Dir(path.Clean(u.Path))) != "connect" {
		return "", false
	}
	return path.Base(u.Path), true
}
