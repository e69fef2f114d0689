package request

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"path"
	"path/filepath"
	"strings"
	"time"
	"unicode/utf8"

	"starling/cmd/starling/internal/guess"

	"starling/api/client"
	"starling/api/ivoa"
	"starling/cmd/starling/internal/requirements"
	"starling/cmd/starling/internal/upload"
	"starling/cmd/starling/internal/when"
)

// Wish is a request as it is typed on a command line. Empty values leave the
// choice to the broker.
type Wish struct {
	Name    string
	Image   string   // a container's; empty: a process of the node
	Command []string // the program and its arguments
	// Script is the word of Command that names a job script here. It is sent wherever it lies.
	Script string
	// Launcher goes before Command, and Reads are files here that it reads.
	Launcher, Reads []string
	// Wrapper goes before both.
	Wrapper []string
	// Site is the directory in which it works instead of a copy of Workdir; nil: none.
	Site *SiteDirectory
	// ScriptOnly says that of the files here that Command names, only Script is sent to Site.
	ScriptOnly bool
	// Chdir is the directory below Workdir to which the launcher changes; "": none.
	Chdir string
	// Workflow is to be run instead of a command.
	Workflow *ivoa.Workflow
	// Notebook says that Jupyter is to be opened, with the notebook that Command names, if any.
	// Idle is a duration, after which it ends that nobody uses.
	Notebook bool
	Idle     string
	// Software is what the site is to install.
	Software requirements.Software
	Env      []string // NAME=VALUE
	Cores    string   // N, or MIN:MAX
	Memory   string   // likewise, in GiB or another unit: 4, 512M
	Storage  string   // likewise
	GPUs     string   // likewise, with a model before it or not: a100:1
	GPUModel string   // a part of its name; several with commas: any will do
	// Machines is how many machines have all of the above each, and Ranks how many MPI ranks or Dask workers.
	Machines, Ranks string
	// MPI and Dask say how the command is started on them. Steps says that it is a job script, which calls srun.
	MPI, Dask, Steps bool
	// Attributes are what else the machine must have, NAME=VALUE.
	Attributes []string
	For        string   // a duration, as when.Duration reads it
	Start      string   // as when.Interval reads it
	Data       []string // URL[#sha256=…][:/path], or a file or directory here
	Outputs    []string // paths that can be written and are kept; PATH=URL is sent there, too
	Workdir    string   // a directory here in which it is to start; "": none
	Marked     string   // a script here that is sent without the ByteOrderMark at its beginning; "": none
	Array      string   // indices, as ivoa.ParseIndices reads them
	After      []string // UUIDs of sessions
	AfterAny   []string // likewise, which may end in any phase
	AfterEach  []string // likewise, of arrays that it follows run by run
	Each       []string // files, each of which gets a run: patterns, directories, datasets, or @LIST
	Values     []string // texts, each of which gets a run
	// Columns make the Values the rows of a table.
	Columns []string
	// UnlessExists is the location of each run's product.
	UnlessExists string
	FilesPerRun  int     // of Each; 0: one, as {file}
	MaxFailures  int     // of an array's runs; 0: any number
	MaxCost      float64 // 0: whatever it costs
	Now          time.Time
	Stdin        io.Reader // what it is to read; nil: nothing
	// Hold keeps it from starting until it is released. NotBefore says that Start is only the earliest time.
	Hold, NotBefore bool
	// Notify are mailto: addresses and URLs, and NotifyOn their events. SlurmMail is what a script's --mail-type asks for.
	Notify, NotifyOn []string
	SlurmMail        *ivoa.NotifyTarget
	// Writable are the paths at which the inputs are copies that the program may change.
	Writable []string
	// Kept are those of them whose inputs are results even if they are unchanged.
	Kept []string
	// Layers are the jobs whose changes to Workdir it inherits, the earlier first.
	Layers []string
	// Synced are the UUIDs of the jobs before it whose changes are in Workdir.
	Synced []string
	// Leftovers are the parts of Workdir that the jobs before it have deleted.
	Leftovers []upload.Leftover
	// Sync, if not nil, receives what is sent of Workdir, so that results can be written back there.
	Sync *upload.Tree
	// Send sends what is here to the node, and returns its location.
	Send func(context.Context, []upload.Parcel) (locations []ivoa.Location, err error)
	// ReadList reads a list of files.
	ReadList func(name string) ([]Line, error)
	// FindJob returns the UUID of the job that a user means.
	FindJob func(typed string) (string, error)
	// IsArrayJob reports whether that job is an array.
	IsArrayJob func(typed string) (bool, error)
	// Line is the command line, for messages that correct it.
	Line guess.Line
	// Uploading, if not nil, is given the files that are uploaded only because the command names them.
	Uploading func(files []string)
	// Tell, if not nil, hears what is done otherwise than it was typed.
	Tell func(string)
	// Warn, if not nil, hears in the place of Tell what the program may miss.
	Warn func(string)
}

// Build makes a request of a wish, in YAML. Errors name the flag at fault.
func (w Wish) Build(ctx context.Context) (client.Request, error) {
	b := &builder{names: map[string]bool{w.Name: true}, directories: map[string]string{}, tell: w.Tell, warn: w.Warn, script: placeScript(w)}
	typed := w
	var targets []target
	w.Outputs, targets = splitOutputs(w.Outputs)
	b.checkMounts(w)
	b.alias(&w)
	b.foreign(w)
	b.chooseLocal(&w)
	b.keepCASASearch(&w)
	b.run(w)
	b.compute(w)
	b.start(w)
	b.indices(w)
	b.values(w)
	b.each(w)
	for _, data := range w.Data {
		if !b.ownLocal(w, data) && !b.results(w, data) {
			b.data(data)
		}
	}
	b.checkOverlaps(ctx, w.FilesPerRun > 0)
	b.sendImage(w.Image)
	b.sendSoftware(w)
	b.mountData(w)
	var first *ivoa.SimpleStorageResource
	for i, out := range w.Outputs {
		first = cmp.Or(first, b.output(out, targets[i]))
	}
	b.sizeStorage(w.Storage, first)
	b.schedule(w)
	b.array(typed)
	if w.MaxCost > 0 {
		most := w.MaxCost
		cost := &ivoa.FloatCost{Quantity: ivoa.Quantity{Kind: ivoa.KindFloatCost, Type: ivoa.CostMonetary}, Max: &most}
		b.request.Costs = append(b.request.Costs, cost)
	}
	b.notify(w)
	b.input(w)
	b.deliver(ctx, w)
	if b.err != nil {
		return client.Request{}, b.err
	}
	body, err := ivoa.Encode(ivoa.YAML, &b.request)
	if err == nil && b.needsItemList(len(body)) {
		if err := b.uploadItemList(ctx, w); err != nil {
			return client.Request{}, Unsent{err}
		}
		body, err = ivoa.Encode(ivoa.YAML, &b.request)
	}
	if err != nil {
		return client.Request{}, fmt.Errorf("write the request: %w", err)
	}
	return client.Request{Media: ivoa.YAML, Body: body}, nil
}

// builder makes one request and remembers the first thing that was wrong.
type builder struct {
	directories map[string]string // those of --data, by their paths in the session
	request     ivoa.ExecutionRequest
	names       map[string]bool
	tell        func(string)
	warn        func(string)
	script      scriptPlace
	localFiles  map[string]string // that go beside a site's directory, by their paths below ivoa.LocalFilesDir
	aliased     bool              // the job has Workdir under its local path, too
	// readings are data by where they are to be found, deliveries those that are here.
	readings   []reading
	deliveries []delivery
	// timing is that of an array, eachFiles are the local files of its runs, and ownUploads counts those and others of single runs.
	timing     ivoa.ArrayTiming
	eachFiles  []string
	ownUploads int
	err        error
}

// told passes on what there is to say of a flag.
func (b *builder) told(flag string) func(string) {
	return func(what string) {
		if b.tell != nil {
			b.tell(flag + ": " + what)
		}
	}
}

func (b *builder) wrong(flag string, err error) {
	if b.err == nil && err != nil {
		b.err = fmt.Errorf("%s: %w", flag, err)
	}
}

func (b *builder) run(w Wish) {
	if w.Workflow != nil {
		if w.Name != "" {
			w.Workflow.NeedMeta().Name = w.Name
		}
		b.request.Executable = w.Workflow
		return
	}
	env, err := environment(w.Env)
	b.wrong("--env", err)
	named := ivoa.Component{}
	if w.Name != "" {
		named.NeedMeta().Name = w.Name
	}
	if w.Notebook {
		b.notebook(w, named, env)
		return
	}
	if w.Image != "" {
		b.request.Executable = &ivoa.DockerContainer{
			Component: withKind(named, ivoa.KindDockerContainer),
			Image:     imageOf(w.Image), Command: b.command(w), Environment: env,
		}
		return
	}
	if len(w.Command) == 0 {
		b.wrong("nothing to run", errors.New("give a command after --, or a request with -f FILE"))
	}
	b.request.Executable = &ivoa.Process{
		Component: withKind(named, ivoa.KindProcess), Command: b.command(w), Environment: env,
		Requirements: w.Software.Requirements, Installation: w.Software.Installation,
	}
}

func withKind(c ivoa.Component, kind string) ivoa.Component {
	c.Kind = kind
	return c
}

func environment(list []string) (map[string]string, error) {
	if len(list) == 0 {
		return nil, nil
	}
	env := make(map[string]string, len(list))
	for _, entry := range list {
		name, value, found := strings.Cut(entry, "=")
		if !found || name == "" {
			return nil, fmt.Errorf("%q is not NAME=VALUE", entry)
		}
		if !utf8.ValidString(entry) {
			return nil, fmt.Errorf("the variable %q is not UTF-8: convert it, or set it in a script", name)
		}
		env[name] = value
	}
	return env, nil
}

func (b *builder) compute(w Wish) {
	processors, err := cores.readRange(w.Cores, b.told("--cores"))
	b.wrong("--cores", err)
	memory, err := gibibytes.readRange(w.Memory, b.told("--memory"))
	b.wrong("--memory", err)
	compute := &ivoa.SimpleComputeResource{
		Component: ivoa.Component{Kind: ivoa.KindSimpleCompute}, Cores: processors, Memory: memory, Extras: b.extras(w),
	}
	b.machines(w, compute)
	b.request.Compute = compute
}

// mount adds a volume to the compute resource.
func (b *builder) mount(resource, at string, mode ivoa.VolumeMode) {
	mounts := b.request.Compute.Mounted()
	mounts.Volumes = append(mounts.Volumes, &ivoa.SimpleVolumeMount{
		Component: ivoa.Component{Kind: ivoa.KindSimpleVolume}, Path: at, Mode: mode, Resource: resource,
	})
}

// defaultInput is where data are mounted unless a path is given.
const defaultInput = "/input"

func (b *builder) data(text string) {
	if d, name, at := catalogued(text); d != nil {
		d.Base().NeedMeta().Name = b.unique(name)
		b.request.Data = append(b.request.Data, d)
		b.read(d.Base().Name(), at)
		return
	}
	if here, ok := strings.CutPrefix(text, "file://"); ok || text != "" && !strings.Contains(text, "://") && text[0] != ':' {
		name, at, err := b.local(here)
		b.wrong("--data", err)
		if err == nil {
			b.read(name, at)
		}
		return
	}
	location, at := splitMount(text)
	if location == "" {
		b.wrong("--data", fmt.Errorf("%q is not URL[#sha256=…][:/path]", text))
		return
	}
	d := simpleData(location)
	d.NeedMeta().Name = b.unique(path.Base(d.Location.String()))
	b.request.Data = append(b.request.Data, d)
	b.read(d.Name(), at)
}

// catalogued reads data that a catalogue knows, SCOPE:NAME or ivo://…; nil: they are others. A file
// here that is called so is meant before them.
func catalogued(text string) (d ivoa.DataResource, name, at string) {
	if _, err := os.Lstat(text); err == nil {
		return nil, "", ""
	}
	named, at := splitMount(text)
	d, err := ivoa.DataNamed(named)
	if err != nil {
		return nil, "", ""
	}
	if _, simple := d.(*ivoa.SimpleDataResource); simple {
		return nil, "", ""
	}
	if archived, ok := d.(*ivoa.IvoaDataResource); ok { // without the part of them that is needed
		named = archived.Ivoa.Ivoid
	}
	return d, path.Base(named[strings.Index(named, ":")+1:]), at
}

// splitMount takes the path to mount at off a URL: the last ":/" that isn't the
// "://" of the URL begins it.
func splitMount(text string) (location, at string) {
	i := strings.LastIndex(text, ":/")
	if i < 0 || strings.HasPrefix(text[i:], "://") {
		return text, defaultInput
	}
	return text[:i], text[i+1:]
}

// output adds a directory that is kept, and returns its storage.
func (b *builder) output(at string, to target) *ivoa.SimpleStorageResource {
	if !strings.HasPrefix(at, "/") { // beside the user's files
		if at = path.Clean(at); at == "." && to.name == "" {
			b.wrong("--output", errors.New("omit this flag to keep the working directory itself, or name a directory such as results or /output"))
			return nil
		}
		if !filepath.IsLocal(at) {
			b.wrong("--output", fmt.Errorf("%q is outside the working directory; name a directory such as results or /output", at))
			return nil
		}
		at = path.Join(Workdir, at)
	}
	storage := b.mounted(at)
	if storage == nil {
		storage = &ivoa.SimpleStorageResource{Component: ivoa.Component{Kind: ivoa.KindSimpleStorage}}
		name := b.unique(strings.Trim(strings.ReplaceAll(at, "/", "-"), "-"))
		storage.NeedMeta().Name = name
		b.request.Storage = append(b.request.Storage, storage)
		b.mount(name, at, ivoa.ReadWrite)
	} else if to.location == "" {
		b.wrong("--output", fmt.Errorf("%s is named twice", at))
	}
	if to.location != "" {
		b.send(at, storage.Name(), to)
	}
	return storage
}

// unique makes a name for a component that no other has.
func (b *builder) unique(name string) string {
	if name == "" || name == "." || name == "/" {
		name = "data"
	}
	unique := name
	for n := 2; b.names[unique]; n++ {
		unique = fmt.Sprintf("%s-%d", name, n)
	}
	b.names[unique] = true
	return unique
}

func (b *builder) schedule(w Wish) {
	if w.For == "" && w.Start == "" {
		return
	}
	requested := &ivoa.RequestedSchedule{}
	if w.For != "" {
		d, err := when.Duration(w.For)
		b.wrong("--for", err)
		requested.Duration = ivoa.FormatDuration(d)
	}
	if w.Start != "" {
		start, err := when.Interval(w.Start, w.Now)
		b.wrong("--start", err)
		requested.Start = start
	}
	b.request.Schedule = &ivoa.RequestSchedule{Requested: requested}
}
