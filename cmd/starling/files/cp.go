package files

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"
	"sync/atomic"
	"time"

	"github.com/spf13/cobra"

	"starling/api/client"
	"starling/api/ivoa"
	"starling/cmd/starling/internal/cli"
	"starling/cmd/starling/internal/display"
	"starling/cmd/starling/internal/place"
	"starling/cmd/starling/internal/upload"
	"starling/node/data/tree"
)

func NewCp(a *cli.App) *cobra.Command {
	k := &copier{app: a, written: map[string]bool{}}
	var noClobber, update bool
	cmd := &cobra.Command{
		Use:   "cp [-r] [-n | -u] SOURCE… TARGET",
		Short: "Copy files to, from and between homes and stores",
		Long: `Upload, download, or copy between homes and stores. If TARGET is a directory or ends
with a slash, the sources go into that directory. To copy only the contents of a
directory DIR, write "DIR/." as the source. Missing directories are created. To print a
file, give a dash (-) as TARGET.

Permissions, times, links and empty directories are kept. If the source and the target
are at the same site, that site makes the copy itself. In all other copies, every file
is verified by its checksum. To resume an interrupted copy, repeat the same starling cp
command on the same machine. The file .starlingignore has no effect on starling cp.

If the name of a local file contains a colon, write ./ before the name.` + placesHelp,
		Example: `  starling cp table.csv home:
  starling cp -r images proposal@uksrc:survey/
  starling cp 'home:results/*.fits' .`,
		RunE: func(cmd *cobra.Command, args []string) error {
			if noClobber {
				k.overwrite = tree.OverwriteNone
			} else if update {
				k.overwrite = tree.OverwriteOlder
			}
			return k.run(cmd.Context(), args)
		},
	}
	recursiveFlag(cmd, &k.recursive, "copy directories and their contents")
	f := cmd.Flags()
	f.BoolVarP(&noClobber, "no-clobber", "n", false, "don't overwrite existing files")
	f.BoolVarP(&update, "update", "u", false, "replace only files that are older than their source")
	f.BoolVarP(&k.recursive, "archive", "a", false, "")
	f.BoolP("preserve", "p", true, "")
	_ = f.MarkHidden("archive")
	_ = f.MarkHidden("preserve")
	return cmd
}

// operand is an argument of cp.
type operand struct {
	typed  string
	remote bool
	at     place.Place // if it is remote
}

func operands(args []string) (all []operand, err error) {
	if len(args) < 2 {
		return nil, cli.Usage("name a source and a target, as in `starling cp table.csv home:`")
	}
	for _, typed := range args {
		o := operand{typed: typed}
		if o.at, o.remote, err = place.Parse(typed); err != nil {
			return nil, cli.Usage("%s: %v", typed, err)
		}
		if typed == "" {
			return nil, cli.Usage("the name of a file is empty")
		}
		all = append(all, o)
	}
	target := all[len(all)-1]
	for _, o := range all[:len(all)-1] {
		if !o.remote && !target.remote {
			return nil, cli.Usage("%s and %s are both local; for a path in your home, write home:PATH", o.typed, target.typed)
		}
	}
	return all, checkTarget(target)
}

func checkTarget(o operand) error {
	if o.remote && isJob(o.at) {
		return cli.Usage("%s: the results of a job are read-only", o.typed)
	}
	if o.remote {
		return nil
	}
	// A mistyped place would become a local file.
	first, rest, _ := strings.Cut(o.typed, "/")
	if strings.Contains(first, ":") {
		return cli.Usage("%s names no home or store; for a local file write ./%[1]s", tree.Printable(o.typed))
	}
	at, isPlace, _ := place.Parse(first + ":")
	if isPlace && at.Node != "" && (at.Store == ivoa.StoreHome || at.Store == ivoa.StoreProposal) {
		return cli.Usage("%s lacks a colon: write %s:%s, or ./%[1]s for a local file",
			tree.Printable(o.typed), first, tree.Printable(rest))
	}
	return nil
}

// copier is one `starling cp`. It goes on after a file that fails.
type copier struct {
	app       *cli.App
	client    *client.Client
	recursive bool
	overwrite tree.Overwrite

	written  map[string]bool // the targets of files that were named
	failures int
	said     []error      // the failures that were printed, for their remedies
	kept     atomic.Int64 // files at the target that stay because of overwrite

	line     *display.Progress
	shared   *display.Transfer // of the files that are copied together with its own; nil: there are none
	progress *display.Transfer // of the source that is being copied
}

func (k *copier) run(ctx context.Context, args []string) error {
	all, err := operands(args)
	if err != nil {
		return err
	}
	if k.client, err = k.app.Connect(); err != nil {
		return err
	}
	k.client.IsTransfer = true
	k.line = k.app.NewProgress()
	defer k.line.Clear()
	to, err := k.findTarget(ctx, all[len(all)-1])
	if err != nil {
		return err
	}
	var remote []place.Place
	for _, o := range all[:len(all)-1] {
		if o.remote {
			remote = append(remote, o.at)
		}
	}
	var sources []*source
	find := findAll(ctx, k.app, k.client, remote)
	for _, o := range all[:len(all)-1] {
		found, err := findSources(o, find)
		if sources = append(sources, found...); err != nil {
			k.fail(err)
		}
	}
	if max(len(sources), len(all)-1) > 1 && !to.directory && !to.stream {
		return fmt.Errorf("%s is not a directory; end the name with a slash to create the directory", to.typed)
	}
	ended := func(bool) {}
	if len(sources) == 1 && len(all) == 2 {
		ended, err = k.resumeDirectory(ctx, sources[0], &to)
		if err != nil {
			return err
		}
	}
	err = k.copyAndReport(ctx, sources, to)
	ended(err == nil)
	return err
}

func (k *copier) copyAndReport(ctx context.Context, sources []*source, to target) error {
	if err := k.copyAll(ctx, sources, to, func(from *source, err error) error {
		if ctx.Err() != nil {
			return ctx.Err()
		}
		if isOutage(err) {
			return fmt.Errorf("%s: %w\nthe copy is incomplete; run the same command again to resume it", from.label, err)
		}
		if err != nil {
			k.fail(fmt.Errorf("%s: %w", from.label, err))
		}
		return nil
	}); err != nil {
		return err
	}
	if kept := int(k.kept.Load()); kept > 0 {
		k.line.Clear()
		cli.Say(k.app.Err, "kept %s that already existed at the target", display.Many(kept, "file"))
	}
	if k.failures > maxSaid {
		k.line.Clear()
		cli.Say(k.app.Err, "starling: %d more files were not copied", k.failures-maxSaid)
	}
	if k.failures > 0 {
		return errors.Join(append(k.said, cli.ErrSaid)...)
	}
	return nil
}

// target is the last argument of cp.
type target struct {
	operand
	directory bool // sources go into it
	stream    bool // it is the standard output, a device or a pipe
	filesOnly bool // its store keeps no links, modes or times
}

func (k *copier) findTarget(ctx context.Context, o operand) (target, error) {
	to := target{operand: o}
	if !o.remote {
		info, err := os.Stat(o.typed)
		to.stream = o.typed == "-" || o.typed == "/dev/stdout" || err == nil && !info.IsDir() && !info.Mode().IsRegular()
		to.directory = !to.stream && (err == nil && info.IsDir() || strings.HasSuffix(o.typed, "/"))
		return to, nil
	}
	there, err := k.client.Stat(ctx, o.at.Stored)
	if to.directory = o.at.Directory() || there.IsDirectory(); client.NoSuchFile(err) {
		there, err = k.client.Stat(ctx, o.at.With("").Stored)
	}
	if err != nil {
		return to, failedAt(o.at, err)
	}
	to.at.Node, to.filesOnly = there.Place().Node, there.FilesOnly
	return to, nil
}

// copy copies one source to the name that it gets at the target.
func (k *copier) copy(ctx context.Context, from *source, to target) error {
	directory := from.top.Kind == tree.Directory
	if directory && (!k.recursive || to.stream) {
		return cli.Advise("it is a directory", ivoa.RemedyRecursive, "; -r copies it into another directory")
	}
	name := ""
	if to.directory {
		name = from.name
	}
	if !directory && !to.stream {
		if k.written[name] {
			return fmt.Errorf("it would overwrite the %s that was just copied", tree.Printable(name))
		}
		k.written[name] = true
	}
	at := to.at.With(strings.Trim(to.at.Bare()+"/"+name, "/"))
	if there := from.remote; to.remote && there.Node == at.Node && there.Store == at.Store && tree.Within(at.Path, there.Bare()) {
		return errors.New("it can't be copied onto or into itself")
	}
	if to.remote && from.local == "" && from.remote.Node == at.Node {
		if err := k.copyAtSite(ctx, from, at); !errors.Is(err, client.ErrOlderNode) {
			return err
		}
	}
	k.line.Show("listing " + from.label)
	if err := from.list(ctx, k.client); err != nil {
		return err
	}
	defer from.close()
	k.warnOfIgnoreFile(from)
	k.expect(from.entries)
	switch {
	case to.remote:
		return (&uploader{copier: k, from: from, to: at, filesOnly: to.filesOnly}).run(ctx)
	case to.stream:
		return k.print(ctx, from, to.typed)
	case name == "":
		return k.download(ctx, from, to.typed)
	}
	return k.download(ctx, from, to.typed+string(filepath.Separator)+name)
}

// expect begins the count of a source's bytes.
func (k *copier) expect(entries []tree.Entry) {
	var all tree.Totals
	for _, e := range entries {
		all.Add(e)
	}
	k.progress = cmp.Or(k.shared, display.NewTransfer(k.line, time.Now, "copying", all.Bytes))
}

// skipExisting drops the entries of a source whose files at the target are to stay.
func (k *copier) skipExisting(from *source, there []tree.Entry) {
	if from.top.Kind == tree.File && len(there) == 1 { // it may get another name
		there[0].Path = from.entries[0].Path
	}
	var kept int
	from.entries, kept = k.overwrite.Filter(from.entries, there)
	k.kept.Add(int64(kept))
	k.expect(from.entries)
}

// warnOfIgnoreFile tells a user who may rely on an ignore file. cp can't obey it, since it often names the very data
// that are to be copied.
func (k *copier) warnOfIgnoreFile(from *source) {
	i := slices.IndexFunc(from.entries, func(e tree.Entry) bool { return path.Base(e.Path) == upload.IgnoreFile })
	if from.local != "" && i >= 0 {
		k.line.Clear()
		cli.Say(k.app.Err, "cp doesn't read %s, so the files listed in it are copied too", from.labelOf(from.entries[i]))
	}
}

// copyAtSite has the site copy, so that nothing passes through this machine.
func (k *copier) copyAtSite(ctx context.Context, from *source, to place.Place) error {
	k.line.Show("copying " + from.label + " at " + to.Node)
	done, err := k.client.CopyAtSite(ctx, from.remote.Stored, to.Stored, from.name == "", k.overwrite)
	k.kept.Add(int64(done.Kept))
	for _, o := range done.Omitted {
		k.failEntry(from, tree.Entry{Path: o.Name}, errors.New(o.Reason))
	}
	k.failures += max(done.OmittedCount-len(done.Omitted), 0)
	if err != nil && from.top.Kind == tree.Directory && !isOutage(err) && !errors.Is(err, client.ErrOlderNode) {
		return fmt.Errorf("%w\nthe rest of this directory was not copied", err)
	}
	return err
}

// maxSaid is how many failures get a line each.
const maxSaid = 50

func (k *copier) fail(err error) {
	if k.failures++; k.failures <= maxSaid {
		k.line.Clear()
		cli.Say(k.app.Err, "starling: %v", err)
		k.said = append(k.said, err)
	}
}

// failEntry reports a file of a directory that isn't copied.
func (k *copier) failEntry(from *source, e tree.Entry, err error) {
	k.fail(fmt.Errorf("%s: %w", from.labelOf(e), tree.Cause(err)))
}
