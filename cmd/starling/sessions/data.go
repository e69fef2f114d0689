package sessions

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"starling/api/client"
	"starling/api/ivoa"
	"starling/api/wire"
	"starling/cmd/starling/internal/cli"
	"starling/cmd/starling/internal/display"
)

func NewData(a *cli.App) *cobra.Command {
	return &cobra.Command{
		Use:   "data NAME...",
		Short: "Find data, and estimate the time to copy them to each site",
		Long: `Find out where data are, how large they are, and how long a copy to each site
takes. Name the data by a catalogue's SCOPE:NAME, or by a URL:

  starling data testing:obs1/cube.fits
  starling data ivo://example.org/obs1 https://example.org/table.csv

To use the data in a job, submit the job with starling run --data NAME.`,
		Args: cobra.MatchAll(cobra.MinimumNArgs(1), func(_ *cobra.Command, names []string) error {
			for _, name := range names {
				if _, err := ivoa.DataNamed(name); err != nil {
					return cli.Usage("%q: %v", name, err)
				}
			}
			return nil
		}),
		RunE: func(cmd *cobra.Command, names []string) error {
			c, err := a.Connect()
			if err != nil {
				return err
			}
			found, err := findData(cmd.Context(), a, c, names)
			if err != nil {
				return err
			}
			if a.ForPrograms() {
				return a.WriteDocument(found)
			}
			missing := 0
			for i, w := range found.Data {
				if i > 0 {
					cli.Say(a.Out, "")
				}
				if w.Files == 0 {
					missing++
				}
				if err := printWhereabouts(a, w); err != nil {
					return err
				}
			}
			if missing > 0 {
				return errors.New("no data were found for " + display.Many(missing, "name") + adviceOnPatterns(found.Data))
			}
			return nil
		},
	}
}

// adviceOnPatterns continues the error for a SCOPE:NAME with a wildcard, which a catalogue takes literally.
func adviceOnPatterns(all []wire.Whereabouts) string {
	for _, w := range all {
		named, _ := ivoa.DataNamed(w.Name)
		if d, is := named.(*ivoa.RucioDataResource); is && w.Files == 0 && strings.Contains(d.Rucio.Object, "*") {
			return fmt.Sprintf("\nStarling can't search a catalogue: give a whole name, as in `starling data %s:NAME`\nRucio's own client lists names: `rucio did list %s`",
				d.Rucio.Scope, display.ShellWord(w.Name))
		}
	}
	return ""
}

// findData asks until all look-ups have ended.
func findData(ctx context.Context, a *cli.App, c *client.Client, names []string) (found *client.FoundData, err error) {
	err = a.AwaitLookUp(ctx, func() (pending string, err error) {
		found, err = c.FindData(ctx, names)
		if i := slices.IndexFunc(found.Data, func(w wire.Whereabouts) bool { return w.Pending }); i >= 0 {
			pending = "the catalogue " + found.Data[i].Catalogue + " is still looking up the data " + found.Data[i].Name
		}
		return pending, err
	})
	return found, err
}

func printWhereabouts(a *cli.App, w wire.Whereabouts) error {
	name := display.Clean(w.Name)
	if w.Files == 0 {
		cli.Say(a.Out, "%s: %s", name, display.Clean(w.Problem))
		return nil
	}
	cli.Say(a.Out, "%s: %s, %s, says %s", name, display.Many(w.Files, "file"), sizeOr(w.Bytes), display.Clean(w.Catalogue))
	if w.Problem != "" {
		cli.Say(a.Out, "  as it was at %s; now: %s", display.Instant(w.Asked.Time, time.Now()), display.Clean(w.Problem))
	}
	for _, sum := range w.Checksums {
		cli.Say(a.Out, "  %s %s", display.Clean(sum.Type), display.Clean(sum.Value))
	}
	copies := display.NewTable(display.Column{Name: "COPY AT", Flexible: true}, display.Column{Name: "FILES", Right: true}, display.Column{Name: "SIZE", Right: true}, display.Column{Name: "ON", Optional: true})
	for _, c := range w.Copies {
		on := ""
		if c.Tape {
			on = "tape"
		}
		copies.Add(c.At, strconv.Itoa(c.Files), sizeOr(c.Bytes), on)
	}
	if err := a.WriteTable(copies, "no site has a copy now"); err != nil {
		return err
	}
	if len(w.Sites) == 0 {
		return nil
	}
	cli.Say(a.Out, "")
	sites := display.NewTable(display.Column{Name: "TO SITE", Flexible: true}, display.Column{Name: "TAKES", Right: true}, display.Column{Name: "MOVES", Right: true})
	for _, s := range w.Sites {
		sites.Add(string(s.Node), display.Duration(time.Duration(s.Seconds*float64(time.Second))), display.Size(s.Moved))
	}
	return a.WriteTable(sites, "")
}

func sizeOr(bytes int64) string {
	if bytes <= 0 {
		return "of unknown size"
	}
	return display.Size(bytes)
}
