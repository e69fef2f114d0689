package request

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"
	"unicode/utf8"

	"starling/api/ivoa"
	"starling/cmd/starling/internal/upload"
)

// What a user has on her own machine goes along with a request: what --data and --workdir
// name, the files that the command names, and the standard input.

// Workdir is where a program starts that finds files of its user's there.
const Workdir = "/work"

// ByteOrderMark is what some editors begin a file with. Nothing runs a script whose #! stands behind it.
const ByteOrderMark = "\ufeff"

// delivery is a data resource that is here, and has no location before it is sent.
type delivery struct {
	upload.Parcel
	to *ivoa.SimpleDataResource
	// item gets the location instead, if only one run of an array reads it.
	item *string
}

// Unsent says that something couldn't be sent, which is no fault of the command line.
type Unsent struct{ error }

func (u Unsent) Unwrap() error { return u.error }

// deliver sends what is here, once all else is right.
func (b *builder) deliver(ctx context.Context, w Wish) {
	if b.err != nil || len(b.deliveries) == 0 {
		return
	}
	if w.Send == nil {
		b.err = fmt.Errorf("%s can't be sent from here", b.deliveries[0].Label)
		return
	}
	parcels := make([]upload.Parcel, len(b.deliveries))
	for i, d := range b.deliveries {
		parcels[i] = d.Parcel
	}
	locations, err := w.Send(ctx, parcels)
	if err != nil {
		b.err = Unsent{err}
		return
	}
	for i, d := range b.deliveries {
		if d.item != nil {
			*d.item = strings.TrimSpace(*d.item + " " + ivoa.ItemAt(locations[i]))
			continue
		}
		d.to.Location = locations[i]
	}
}

// bring adds a data resource that is sent.
func (b *builder) bring(p upload.Parcel, storage string) *ivoa.SimpleDataResource {
	name := strings.Trim(p.Name, "/")
	d := &ivoa.SimpleDataResource{Component: ivoa.Component{Kind: ivoa.KindSimpleData, Meta: &ivoa.Metadata{Name: b.unique(name)}}}
	d.Storage = storage
	b.request.Data = append(b.request.Data, d)
	b.deliveries = append(b.deliveries, delivery{Parcel: p, to: d})
	return d
}

// start has the program start among files of the user's, if there are any that it needs
// there: a whole directory, or those that its command names.
func (b *builder) start(w Wish) {
	if w.Site != nil {
		b.startAtSite(w)
		return
	}
	tree, label, flag := (*upload.Tree)(nil), w.Workdir, "--workdir"
	var err error
	if w.Sync != nil && w.Workdir == "" {
		b.wrong("--sync", errors.New("there is no local directory to copy the changes back to: add --workdir DIR"))
	}
	if w.Sync != nil && w.IsArray() {
		b.wrong("--sync", errors.New("the runs of an array would overwrite each other's files: use --download DIR"))
	}
	if w.Workdir != "" {
		if info, wrong := os.Stat(w.Workdir); wrong == nil && !info.IsDir() {
			err = fmt.Errorf("%s is no directory", w.Workdir)
		} else {
			tree, err = upload.Directory(w.Workdir)
		}
	} else if named := b.toSend(w); len(named) > 0 {
		label, flag = strings.Join(named, ", "), "upload the files named in the command"
		tree, err = upload.Files(named)
		if unasked := slices.DeleteFunc(slices.Clone(named), func(name string) bool { return name == b.script.name }); w.Uploading != nil && len(unasked) > 0 {
			w.Uploading(unasked)
		}
	}
	if err != nil {
		b.wrong(flag, err)
		return
	}
	relative := w.Notebook // whose work is kept
	for _, out := range w.Outputs {
		relative = relative || !strings.HasPrefix(out, "/")
	}
	if tree == nil && !relative && !b.script.apart {
		return
	}
	var bytes int64
	storage := &ivoa.SimpleStorageResource{Component: ivoa.Component{Kind: ivoa.KindSimpleStorage, Meta: &ivoa.Metadata{Name: b.unique("workdir")}}}
	if tree != nil {
		if script := cmp.Or(w.Marked, markedProgram(w.Command)); script != "" {
			tree.Skip(script, int64(len(ByteOrderMark)))
		}
		tree.Omit(w.Leftovers)
		b.describe(tree, label)
		b.warnOfOwnEnvironment(w, tree)
		if w.Sync != nil {
			*w.Sync = *tree
		}
		for _, p := range tree.Parcels("", label) {
			b.bring(p, storage.Name())
		}
		if bytes = tree.Bytes(); bytes > ivoa.LargeWorkdir && w.Workdir != "" {
			b.told("--workdir")("each job gets its own copy of this large directory;\n" + ivoa.WorkAtSite)
		}
	}
	b.bringScript(w, storage.Name())
	b.request.Synced = w.Synced
	for _, job := range w.Layers {
		d := simpleData(ivoa.LayerPrefix + job)
		d.NeedMeta().Name, d.Storage = b.unique("inherited"), storage.Name()
		b.request.Data = append(b.request.Data, d)
	}
	storage.Size = ivoa.Exactly(1 + 2*bytes>>30) // as much again may be written
	b.request.Storage = append(b.request.Storage, storage)
	b.mount(storage.Name(), Workdir, ivoa.ReadWrite)
	b.setting().Workdir = Workdir
}

func (b *builder) setting() *ivoa.Setting {
	switch e := b.request.Executable.(type) {
	case *ivoa.DockerContainer:
		return &e.Setting
	case *ivoa.Process:
		return &e.Setting
	}
	return new(ivoa.Setting)
}

// markedProgram is the program of a command where that is a script here behind a ByteOrderMark; "": it isn't.
func markedProgram(command []string) string {
	if len(command) == 0 || !strings.Contains(command[0], "/") {
		return ""
	}
	file, err := os.Open(command[0])
	if err != nil {
		return ""
	}
	defer file.Close()
	start := make([]byte, len(ByteOrderMark+"#!"))
	if _, err := io.ReadFull(file, start); err != nil || string(start) != ByteOrderMark+"#!" {
		return ""
	}
	return command[0]
}

// inVolume reports whether a relative path means something in one of the session's volumes,
// as output/sorted does beside --output /output.
func inVolume(w Wish, word string) bool {
	volumes := append([]string{}, w.Outputs...)
	for _, data := range slices.Concat(w.Each, w.Data) {
		if data == "" {
			continue
		}
		_, at := splitMount(data)
		volumes = append(volumes, at)
	}
	for _, v := range volumes {
		if v = strings.Trim(v, "/"); v != "" && strings.HasPrefix(path.Clean(word)+"/", v+"/") {
			return true
		}
	}
	return false
}

// local adds data that are here: a file, or a directory with all that is in it.
func (b *builder) local(text string) (name, at string, err error) {
	location, at := splitMount(text)
	if _, err := os.Stat(text); err == nil { // whatever its name looks like
		location, at = text, defaultInput
	}
	info, err := os.Stat(location)
	if errors.Is(err, fs.ErrNotExist) {
		return "", "", fmt.Errorf("there is no file %s here; name remote data by a URL, such as https://example.org/table.vot", location)
	}
	if err != nil {
		return "", "", err
	}
	whole, err := upload.Absolute(location)
	if err != nil {
		return "", "", err
	}
	called := filepath.Base(whole)
	switch {
	case info.Mode().IsRegular() && !utf8.ValidString(called):
		return "", "", fmt.Errorf("the file name %q is not UTF-8: rename the file, or upload its directory", called)
	case info.Mode().IsRegular():
		return b.bring(upload.File(location, called, info.Size()), "").Name(), at, nil
	case !info.IsDir():
		return "", "", fmt.Errorf("%s is neither a file nor a directory", location)
	case called == "/":
		return "", "", errors.New("the root directory can't be uploaded")
	}
	place := path.Join(at, called)
	if first, taken := b.directories[place]; taken { // a node would unpack one over the other
		return "", "", fmt.Errorf("%s and %s would both be %s: add :/path to one of them", first, location, place)
	}
	b.directories[place] = location
	tree, err := upload.Directory(location)
	if err != nil {
		return "", "", err
	}
	b.describe(tree, location)
	parcels := tree.Parcels(called+"/", location)
	last := len(parcels) - 1
	for _, p := range parcels[:last] {
		b.read(b.bring(p, "").Name(), at)
	}
	return b.bring(parcels[last], "").Name(), at, nil
}

// describe says what is left out of a directory, and what makes it large.
func (b *builder) describe(tree *upload.Tree, label string) {
	for _, what := range tree.LeftOut {
		b.hint("not sent: %s", what)
	}
	if summary := tree.Summary(label); summary != "" && b.tell != nil {
		b.tell(summary)
	}
}

// stdin is where the standard input lies: in a volume of its own, so that nothing appears
// among the data.
const stdin = "/stdin"

// input has the program read what this one would.
func (b *builder) input(w Wish) {
	if w.Stdin == nil || b.err != nil {
		return
	}
	p, err := upload.ReadInput(w.Stdin, "stdin")
	if err != nil {
		b.err = Unsent{err}
		return
	}
	if p.Bytes == 0 {
		return // as it is without
	}
	b.mount(b.bring(p, "").Name(), stdin, ivoa.ReadOnly)
	b.setting().Stdin = stdin + "/stdin"
}

// reading is data that are to be found at one path.
type reading struct {
	at    string
	names []string
}

func (b *builder) read(name, at string) {
	for i := range b.readings {
		if b.readings[i].at == at {
			b.readings[i].names = append(b.readings[i].names, name)
			return
		}
	}
	b.readings = append(b.readings, reading{at, []string{name}})
}

// mountData mounts data where they are wanted. Several at one path lie in one storage.
func (b *builder) mountData(w Wish) {
	for _, r := range b.readings {
		mode := ivoa.ReadOnly
		if slices.Contains(w.Kept, path.Clean(r.at)) {
			mode = ivoa.Keep
		} else if slices.Contains(w.Writable, path.Clean(r.at)) {
			mode = ivoa.Copy
		} else if len(r.names) == 1 {
			b.mount(r.names[0], r.at, ivoa.ReadOnly)
			continue
		}
		storage := &ivoa.SimpleStorageResource{Component: ivoa.Component{Kind: ivoa.KindSimpleStorage, Meta: &ivoa.Metadata{Name: b.unique(strings.ReplaceAll(strings.Trim(r.at, "/"), "/", "-"))}}}
		var size int64
		for _, d := range b.request.Data {
			for _, name := range r.names {
				if d.Base().Name() == name {
					d.Place().Storage = storage.Name()
					size += b.sizeOf(d)
				}
			}
		}
		storage.Size = ivoa.Exactly((size-1)>>30 + 1)
		b.request.Storage = append(b.request.Storage, storage)
		b.mount(storage.Name(), r.at, mode)
	}
}

// sizeOf is how many bytes data have; a GiB where nobody says so, as nodes take it.
func (b *builder) sizeOf(d ivoa.DataResource) int64 {
	for _, here := range b.deliveries {
		if d == here.to {
			return max(here.Bytes, 1)
		}
	}
	return cmp.Or(ivoa.LocationOf(d).Bytes(), 1<<30)
}
