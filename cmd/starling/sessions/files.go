package sessions

import (
	"context"
	"errors"
	"fmt"
	"path"
	"slices"
	"strings"
	"time"

	"starling/cmd/starling/internal/guess"

	"github.com/spf13/cobra"

	"starling/api/client"
	"starling/cmd/starling/internal/cli"
	"starling/cmd/starling/internal/display"
	"starling/cmd/starling/internal/request"
	"starling/node/data/tree"
)

func NewFiles(a *cli.App) *cobra.Command {
	var get []string
	var all, asCrate, withUploads bool
	var dir, into string
	cmd := &cobra.Command{
		Use:   "files JOB",
		Short: "List the files that a job has written, or download them",
		Example: `  starling files counts
  starling files counts --get counts.txt
  starling files counts --get '*.txt' -d tables
  starling files counts --all -d results`,
		Args:              jobAlone(a),
		ValidArgsFunction: completeSessions(a),
		RunE: func(cmd *cobra.Command, args []string) error {
			if asCrate && !all && into == "" {
				return cli.Usage("--crate describes all results, so it needs a full download: add --all")
			}
			if withUploads && !asCrate {
				return cli.Usage("--with-uploads puts files into a crate: add --all --crate")
			}
			c, err := a.Connect()
			if err != nil {
				return err
			}
			found, err := a.FindWithAttempt(cmd.Context(), c, args[0])
			if err != nil {
				return err
			}
			if into != "" {
				all, dir = true, into
			}
			ctx := cmd.Context()
			if !found.Plain {
				if found.ID, err = runOrSelf(ctx, c, found.ID); err != nil {
					return err
				}
			}
			if asCrate && found.AttemptID() != "" {
				return cli.Usage("--crate describes a job, but %s is an attempt: use job %s", args[0], found.ID)
			}
			finish := func(err error) error {
				if err != nil || !asCrate {
					return err
				}
				return writeCrate(ctx, a, c, found.ID, dir, withUploads)
			}
			if !found.Plain {
				if array, err := runsOf(a, ctx, c, found.ID); err != nil || array != nil {
					return finish(errors.Join(err, array.files(ctx, get, all, dir)))
				}
			}
			if all {
				return finish(download(a, ctx, c, found.ID, found.AttemptID(), dir))
			}
			results, err := finalResults(a, ctx, c, found.ID, found.AttemptID())
			if err != nil {
				return err
			}
			if len(get) > 0 {
				return downloadSome(a, ctx, results, get, dir)
			}
			list, err := results.List(ctx)
			if err != nil {
				return err
			}
			return printFiles(a, list)
		},
	}
	f := cmd.Flags()
	f.StringArrayVar(&get, "get", nil, "download this file or directory; repeat the flag to give more than one. What matches a pattern such as '*.fits', also in the runs of an array, goes into one directory")
	f.BoolVar(&all, "all", false, "download all files")
	f.BoolVar(&asCrate, "crate", false, "with --all, also download the record of how the results were made, which makes the directory an RO-Crate")
	f.BoolVar(&withUploads, "with-uploads", false, "with --crate, add the small files that you uploaded with the job. Take care: those files may contain secrets")
	f.StringVarP(&dir, "directory", "d", ".", "directory for the downloaded files")
	f.StringVar(&into, "download", "", "download all files into this directory; each run of an array gets a subdirectory")
	cmd.MarkFlagsMutuallyExclusive("get", "all", "download")
	cmd.MarkFlagsMutuallyExclusive("directory", "download")
	_ = cmd.MarkFlagDirname("directory")
	_ = cmd.RegisterFlagCompletionFunc("get", a.CompleteFiles())
	_ = cmd.MarkFlagDirname("download")
	return cmd
}

func printFiles(a *cli.App, list *client.FileList) error {
	if a.ForPrograms() {
		return a.WriteDocument(list)
	}
	return a.WriteTable(fileTable(list, a.Now()), "no files")
}

func fileTable(list *client.FileList, now time.Time) *display.Table {
	t := display.NewTable(
		display.Column{Name: "name", Flexible: true},
		display.Column{Name: "size", Right: true},
		display.Column{Name: "modified", Right: true, Optional: true},
		display.Column{Name: "sha256", Optional: true},
	)
	for _, f := range list.Files {
		sum := display.Cut(f.SHA256, 13)
		if f.Open {
			sum = "being written"
		}
		t.Add(f.Name, display.Size(f.Bytes), display.Instant(f.Modified, now), sum)
	}
	for _, o := range list.Others {
		t.Add(otherText(o), "", "", "")
	}
	return t
}

// otherText writes a link or a directory as ls does, and says why something is omitted.
func otherText(o client.Other) string {
	switch o.Kind {
	case tree.Link.String():
		return o.Name + " -> " + o.Target
	case tree.Directory.String():
		return o.Name + "/"
	}
	return o.Name + " is not kept: " + o.Reason
}

// downloadSome fetches files and directories by their names, once it has found all of them. A name that
// isn't listed is looked for in the working directory, so that users can type it as their program did.
func downloadSome(a *cli.App, ctx context.Context, results *client.Results, names []string, dir string) error {
	workdir := strings.TrimPrefix(request.Workdir, "/") + "/"
	holds := func(name string, e *tree.Entry) bool { return tree.Within(e.Name(), path.Clean(name)) }
	unlisted, missing := slices.Clone(names), slices.Clone(names)
	for e, err := range results.Entries(ctx) {
		if err != nil {
			return err
		}
		missing = slices.DeleteFunc(missing, func(name string) bool { return holds(name, &e) || holds(workdir+name, &e) })
		if unlisted = slices.DeleteFunc(unlisted, func(name string) bool { return holds(name, &e) }); len(unlisted) == 0 {
			break
		}
	}
	if slices.ContainsFunc(missing, hasWildcards) {
		return downloadMatches(a, ctx, results, names, dir)
	}
	if len(missing) > 0 {
		return fmt.Errorf("the job has no file %q; omit --get to list its files", missing[0])
	}
	return (&downloader{app: a, dir: dir, place: func(_ *tree.Writer, e *tree.Entry) string {
		if slices.ContainsFunc(names, func(name string) bool { return holds(name, e) }) {
			return path.Clean(e.Path)
		}
		if slices.ContainsFunc(unlisted, func(name string) bool { return holds(workdir+name, e) }) {
			return strings.TrimPrefix(path.Clean(e.Path), workdir)
		}
		return ""
	}}).run(ctx, results)
}

func downloadMatches(a *cli.App, ctx context.Context, results *client.Results, patterns []string, dir string) error {
	list, err := results.List(ctx)
	if err != nil {
		return err
	}
	if err := checkMatches(patterns, list, false); err != nil {
		return err
	}
	return (&downloader{app: a, dir: dir, place: placeMatches(patterns)}).run(ctx, results)
}

// jobAlone corrects `starling files JOB FILE`.
func jobAlone(a *cli.App) cobra.PositionalArgs {
	return func(cmd *cobra.Command, args []string) error {
		if len(args) < 2 || cmd.Flags().Changed("all") || cmd.Flags().Changed("download") {
			return cli.One("a job")(cmd, args)
		}
		line := guess.LineOf(cmd, a.Args, 0)
		for _, name := range slices.Backward(args[1:]) {
			line = line.Replaced(name, "--get", name)
		}
		return cli.Usage("%s", line.After("it takes one job; --get downloads a file"))
	}
}
