package sessions

import (
	"context"
	"strconv"
	"time"

	"starling/api/client"
	"starling/api/ivoa"
	"starling/cmd/starling/internal/cli"
	"starling/node/notebook"
)

// notebookConnector is the one that leads to Jupyter.
var notebookConnector = strconv.Itoa(notebook.Port)

func isNotebook(session *ivoa.Session) bool {
	_, is := session.Executable.(*ivoa.JupyterNotebook)
	return is
}

// awaitNotebook waits until a notebook answers. The page is where another service shows it; "": the
// node does.
func awaitNotebook(ctx context.Context, c *client.Client, id string) (page string, err error) {
	for {
		if session, err := c.Session(ctx, id); err == nil {
			if page := pageOf(session); page != "" {
				return page, nil
			}
		}
		if answers, err := c.Answers(ctx, id, notebookConnector, "/api"); answers || err != nil {
			return "", err
		}
		select {
		case <-ctx.Done():
			return "", ctx.Err()
		case <-time.After(time.Second):
		}
	}
}

// pageOf is where another service than the node shows what runs in a session; "": nowhere.
func pageOf(session *ivoa.Session) string {
	for _, c := range session.Connectors {
		if c.Kind == ivoa.KindPage && c.Status == ivoa.ConnectorAvailable {
			return c.Location
		}
	}
	return ""
}

// showNotebook says where a notebook is as soon as it answers. End ends that, and the way
// through this machine if there is one.
func showNotebook(ctx context.Context, c *client.Client, id string, say func(string)) (end func()) {
	ctx, cancel := context.WithCancel(ctx)
	done := make(chan struct{})
	go func() {
		defer close(done)
		page, err := awaitNotebook(ctx, c, id)
		if err != nil {
			return // it has ended, which is told anyway
		}
		if page != "" {
			say("the notebook is ready. Open this link, and keep it private: anyone who has it can use the notebook")
			say("  " + page)
			return
		}
		link, err := c.Link(ctx, id, notebookConnector)
		if err == nil && link.Sandboxed {
			err = forward(ctx, c, id, notebookConnector, say)
		} else if err == nil {
			say("the notebook is ready. Open this link within a minute; it works once:")
			say("  " + link.URL)
			say("`starling connect " + id + "` makes another")
		}
		if err != nil && ctx.Err() == nil {
			say("the notebook is ready, but can't be opened from here: " + err.Error())
		}
	}()
	return func() { cancel(); <-done }
}

// forward shows a connector's pages at an address of this machine, until ctx ends.
func forward(ctx context.Context, c *client.Client, id, connector string, say func(string)) error {
	pages, err := c.Program(id, connector)
	if err != nil {
		return err
	}
	t, err := openTunnel(tunnelName(id, connector), pages)
	if err != nil {
		return err
	}
	defer t.Close()
	say("open this link in a browser on this machine; it works while this command runs:")
	say("  " + t.URL)
	<-ctx.Done()
	return nil
}

// connectHint says how browsers elsewhere can see pages that need a host of their own.
const connectHint = "this node shows pages in a sandbox, where programs that need cookies, such as notebooks, don't work. " +
	"Use --forward to open them in a browser on this machine. To make them work everywhere, the node's operator can set connect.url"

// sayConnect prints a link, or shows the pages here.
func sayConnect(a *cli.App, ctx context.Context, c *client.Client, id, name string, here bool) error {
	if here {
		return forward(ctx, c, id, name, func(what string) { cli.Say(a.Out, "%s", what) })
	}
	link, err := c.Link(ctx, id, name)
	if err != nil {
		return err
	}
	if a.ForPrograms() {
		return a.WriteDocument(link)
	}
	cli.Say(a.Out, "%s", link.URL)
	if link.Sandboxed {
		cli.Say(a.Err, "%s", connectHint)
	}
	return nil
}
