package files

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/spf13/cobra"

	"starling/api/client"
	"starling/api/ivoa"
	"starling/cmd/starling/internal/cli"
	"starling/cmd/starling/internal/display"
	"starling/cmd/starling/internal/place"
	"starling/node/data/tree"
)

func NewLs(a *cli.App) *cobra.Command {
	l := &lister{app: a}
	var stores bool
	cmd := &cobra.Command{
		Use:   "ls [-l] [-a] [PLACE… | --stores [NODE]]",
		Short: "List files in a home or a store",
		Long: `List files in a home or a store. The default is your home. The names of
directories end with a slash. With * for the node, as in 'home@*:PATH', ls lists the
place at every site. For the files of a job, see "starling files".` + placesHelp,
		Example: `  starling ls
  starling ls -l proposal:catalogues
  starling ls 'home@*:raw'
  starling ls --stores uksrc`,
		ValidArgsFunction: CompletePlaces(a),
		RunE: func(cmd *cobra.Command, args []string) error {
			if stores {
				return listStores(cmd.Context(), a, args)
			}
			if len(args) == 0 {
				args = []string{ivoa.StoreHome + ":"}
			}
			return l.run(cmd.Context(), args)
		},
	}
	f := cmd.Flags()
	f.BoolVarP(&l.long, "long", "l", false, "show permissions, sizes and times; at a terminal, also show when files expire")
	f.BoolVarP(&l.hidden, "all", "a", false, "also list names that begin with a dot")
	f.BoolVarP(&l.plain, "directory", "d", false, "list directories themselves, not their contents")
	f.BoolVar(&stores, "stores", false, "list your homes and stores at a node, with the space used in each; also show the space that your jobs' results use")
	f.Bool("help", false, "help for ls") // without -h, which people type in ls -lh
	f.BoolP("human-readable", "h", true, "")
	_ = f.MarkHidden("human-readable")
	return cmd
}

// lister is one `starling ls`.
type lister struct {
	app                 *cli.App
	long, hidden, plain bool
}

// section is the files of one directory, or those that were named.
type section struct {
	title string // "" for those that were named
	files []found
}

func (l *lister) run(ctx context.Context, args []string) error {
	c, err := l.app.Connect()
	if err != nil {
		return err
	}
	places, patternOf, err := atAllSites(ctx, c, args)
	if err != nil {
		return err
	}
	foundAt := map[string]bool{} // by the arguments with @*
	sections := []section{{}}
	var failed []error
	var directories []found
	find := findAll(ctx, l.app, c, places)
	for i, p := range places {
		all, err := find(p)
		if pattern := patternOf[i]; pattern != "" {
			foundAt[pattern] = foundAt[pattern] || len(all) > 0
			if errors.Is(err, errNoSuchFile) {
				continue
			}
		}
		failed = append(failed, err)
		for _, f := range all {
			if !f.IsDirectory() || l.plain || l.long && f.Link != "" && !p.Directory() {
				sections[0].files = append(sections[0].files, f)
			} else {
				directories = append(directories, f)
			}
		}
	}
	for _, typed := range args {
		if isFound, isPattern := foundAt[typed]; isPattern && !isFound {
			failed = append(failed, fmt.Errorf("%s: %w at any site", tree.Printable(typed), errNoSuchFile))
		}
	}
	type listing struct {
		files []found
		err   error
	}
	_ = client.InOrder(ctx, directories, listsAtOnce, func(ctx context.Context, dir found) (in listing) {
		in.files, in.err = l.list(ctx, c, dir)
		return in
	}, func(dir found, in listing) error {
		if in.err != nil {
			failed = append(failed, failedAt(dir.at, in.err))
		} else {
			sections = append(sections, section{dir.at.String(), in.files})
		}
		return nil
	})
	if len(sections[0].files) == 0 {
		sections = sections[1:]
	}
	return errors.Join(append(failed, l.print(sections, len(sections) > 1 || len(places) > 1))...)
}

// atAllSites reads the arguments, and turns each STORE@*:PATH into a place at every site. patternOf has that argument for each such place.
func atAllSites(ctx context.Context, c *client.Client, args []string) (places []place.Place, patternOf []string, err error) {
	sites := sync.OnceValues(func() (*client.NodeList, error) { return c.Nodes(ctx) })
	for _, typed := range args {
		spellings, pattern := []string{typed}, ""
		if store, path, found := strings.Cut(typed, "@*:"); found && ivoa.IsStoreName(store) {
			list, err := sites()
			if err != nil {
				return nil, nil, err
			}
			spellings, pattern = nil, typed
			for _, n := range list.Nodes {
				if n.Broker == nil && (n.Member == nil || n.Member.State != "left") {
					spellings = append(spellings, store+"@"+n.Name+":"+path)
				}
			}
		}
		more, err := remotePlaces(spellings)
		if err != nil {
			return nil, nil, err
		}
		places, patternOf = append(places, more...), append(patternOf, slices.Repeat([]string{pattern}, len(more))...)
	}
	return places, patternOf, nil
}

func (l *lister) list(ctx context.Context, c *client.Client, dir found) (files []found, err error) {
	listed, err := c.List(ctx, dir.at.Stored)
	for _, file := range listed {
		files = append(files, found{dir.at.With(file.Place().Path), file})
	}
	return slices.DeleteFunc(files, func(f found) bool { return !l.hidden && strings.HasPrefix(f.name(), ".") }), err
}

func (l *lister) print(sections []section, titled bool) error {
	if l.app.ForPrograms() {
		files := []client.StoredFile{}
		for _, s := range sections {
			for _, f := range s.files {
				files = append(files, f.StoredFile)
			}
		}
		return l.app.WriteDocument(map[string]any{"files": files})
	}
	out := bufio.NewWriter(l.app.Out)
	for i, s := range sections {
		if i > 0 {
			fmt.Fprintln(out)
		}
		if titled && s.title != "" {
			fmt.Fprintln(out, s.title)
		}
		// A pipe gets no dates, since scripts count its columns.
		dated := l.app.OutWidth > 0 && slices.ContainsFunc(s.files, func(f found) bool { return !f.Expires.IsZero() })
		for _, f := range s.files {
			fmt.Fprintln(out, l.line(f, s.title == "", dated))
		}
	}
	return out.Flush()
}

// line shows a file by its name, or by its whole place. Names are never cut, and a pipe gets their very bytes.
func (l *lister) line(f found, whole, dated bool) string {
	name := f.name()
	if whole {
		name = f.at.With("").String() + f.at.Bare()
	}
	if f.IsDirectory() && f.Link == "" && f.at.Path != "" {
		name += "/"
	}
	if l.long && f.Link != "" {
		name += " -> " + f.Link
	}
	if l.app.OutWidth > 0 {
		name = tree.Printable(name)
	}
	if !l.long {
		return name
	}
	mode, size := f.Permissions().String(), display.Size(f.Bytes)
	switch {
	case f.Link != "":
		mode, size = "lrwxrwxrwx", "-"
	case f.IsDirectory():
		mode, size = "d"+mode[1:], "-"
	}
	modified := "-"
	if !f.Modified.IsZero() {
		modified = f.Modified.UTC().Format("2006-01-02 15:04 MST")
	}
	if dated {
		expires := ""
		if !f.Expires.IsZero() {
			expires = "expires " + f.Expires.UTC().Format(time.DateOnly)
		}
		name = fmt.Sprintf("%-18s  %s", expires, name)
	}
	return fmt.Sprintf("%s  %9s  %-20s  %s", mode, size, modified, name)
}

func listStores(ctx context.Context, a *cli.App, args []string) error {
	if len(args) > 1 {
		return cli.Usage("--stores takes at most one node name")
	}
	c, err := a.Connect()
	if err != nil {
		return err
	}
	list, err := c.Stores(ctx, strings.ToLower(strings.Join(args, "")))
	if err != nil {
		return err
	}
	if a.ForPrograms() {
		return a.WriteDocument(list)
	}
	t := display.NewTable(
		display.Column{Name: "store"}, display.Column{Name: "proposal", Optional: true, Flexible: true}, display.Column{Name: "access"},
		display.Column{Name: "used", Right: true, Optional: true}, display.Column{Name: "quota", Right: true, Optional: true},
	)
	for _, s := range list.Stores {
		access, used, quota := "read, write", "", ""
		if s.ReadOnly {
			access = "read"
		}
		if s.AsUser {
			access += " in jobs"
		}
		if s.QuotaBytes > 0 {
			used, quota = display.Size(s.UsedBytes), display.Size(s.QuotaBytes)
		}
		if s.Counting {
			used = "counting"
		}
		t.Add(s.Name+"@"+list.Node+":", s.Proposal, access, used, quota)
	}
	if r := list.Results; r != nil && r.UsedBytes > 0 {
		quota := ""
		if r.QuotaBytes > 0 {
			quota = display.Size(r.QuotaBytes)
		}
		t.Add(ivoa.ResultsPrefix, "", "read, delete", display.Size(r.UsedBytes), quota)
	}
	return a.WriteTable(t, "node "+list.Node+" has no homes, and no store for you")
}

// listsAtOnce is less than the eight transfers that a busy link gives a user.
const listsAtOnce = 7
