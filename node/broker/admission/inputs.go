package admission

import (
	"cmp"
	"errors"
	"fmt"
	"net/url"
	"path"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"unicode/utf8"

	"starling/api/ivoa"
	"starling/federation/identity"
	asked "starling/node/broker/request"
	"starling/node/data/blob"
	"starling/node/problem"
	"starling/node/store"
)

// Data that differ from run to run: those with placeholders, and those whose items the timing lists.

// fileVariable tells a run of an array over files which is its own.
const fileVariable = "STARLING_FILE"

func wrong(member string, err error) error {
	return &problem.Problem{Code: problem.CodeInvalid, Field: "/schedule/timing/" + member, Detail: err.Error()}
}

// dataNamed returns a data resource that a request reads.
func dataNamed(request *ivoa.ExecutionRequest, name string) (ivoa.DataResource, error) {
	i := slices.IndexFunc(request.Data, func(d ivoa.DataResource) bool { return d.Base().Name() == name })
	if i < 0 || name == "" {
		return nil, wrong("each", fmt.Errorf("the request has no data resource called %.80q", name))
	}
	if asked.Written(request)[i] {
		return nil, errUnmounted(name)
	}
	return request.Data[i], nil
}

func errUnmounted(name string) error {
	return wrong("each", fmt.Errorf("no volume mounts the data resource %.80q for reading", name))
}

// dataOf returns the data resource that an input names.
func dataOf(request *ivoa.ExecutionRequest, in *ivoa.ArrayInput) (ivoa.DataResource, error) {
	d, err := dataNamed(request, in.Data)
	if err == nil && asked.MountPath(request, d) == "" {
		return nil, errUnmounted(in.Data)
	}
	return d, err
}

// onlyNames reports whether an input gives the runs names, and no files.
func onlyNames(timing *ivoa.ArrayTiming, in *ivoa.ArrayInput) bool {
	return timing.Inherited && in == timing.Each && in.Data == ""
}

// checkInputs checks the items of all runs, so that none fails hours later for what is known now.
func checkInputs(request *ivoa.ExecutionRequest, indices ivoa.Indices) error {
	timing := Wanted(request)
	for _, in := range timing.AllInputs() {
		d, err := dataOf(request, in)
		if err != nil && !onlyNames(timing, in) {
			return err
		}
		if timing.RunsOf(in) != indices.Count || indices.Count == 0 {
			return wrong("indices", fmt.Errorf("there are %d indices but %d items of %s: give one item for each index", indices.Count, len(in.Items), in.Data))
		}
		for n, item := range in.Items {
			if in == timing.Each && n < len(timing.ItemSources) && d.Base().Name() != timing.ItemSources[n] {
				if d, err = dataNamed(request, timing.ItemSources[n]); err != nil {
					return err
				}
			}
			for _, location := range ivoa.ItemLocations(item) {
				if err := asked.CheckLocation(location); err != nil {
					return wrong("each", fmt.Errorf("%.200q: %w", location, err))
				}
			}
			_, simple := d.(*ivoa.SimpleDataResource)
			isLocation := strings.Contains(item, "://")
			switch name := ivoa.ItemName(item); {
			case isLocation && (!simple || !ivoa.IsFileName(name)) || name == "" || ivoa.CheckStoredPath(name) != nil:
				return wrong("each", fmt.Errorf("%.200q is neither a path within %s nor the location of a file that can replace it", redactedItem(item), in.Data))
			case !utf8.ValidString(name):
				return problem.New(problem.CodeInvalid, "the file name %.200q is not UTF-8, so it can't be passed to a run: rename the file", name)
			}
		}
	}
	if err := cmp.Or(checkValues(request, indices), checkGroups(request)); err != nil {
		return err
	}
	return cmp.Or(checkShell(request.Executable, timing.Items().Each, timing.FilesPerRun > 0), checkLocations(request, indices), checkTargets(request, indices))
}

// redactedItem is an item for messages: a URL's query may be a credential.
func redactedItem(item string) string {
	if locations := ivoa.ItemLocations(item); locations != nil {
		return locations[0].String()
	}
	return item
}

// shellSyntax finds the characters of a name that a shell doesn't take as they are.
var shellSyntax = regexp.MustCompile(`[^\pL\pN_.,+=:@%/-]`)

// checkShell refuses to paste a name into the script of `sh -c` that the shell would read as code.
func checkShell(executable ivoa.Executable, items []string, grouped bool) error {
	at := slices.IndexFunc(items, func(item string) bool { return shellSyntax.MatchString(ivoa.ItemName(item)) })
	switch scripts := shellScriptsOf(executable); {
	case at < 0:
	case slices.ContainsFunc(scripts, ivoa.NamesOneFile):
		return errMisread("file name", ivoa.ItemName(items[at]), fileVariable)
	case grouped && slices.ContainsFunc(scripts, ivoa.NamesFiles):
		return problem.New(problem.CodeInvalid, `the shell would misread the file name %q: write "$@" in the script after -c, and add the arguments sh {files}`, ivoa.ItemName(items[at]))
	}
	return nil
}

func errMisread(what, text, variable string) error {
	return problem.New(problem.CodeInvalid, `the shell would misread the %s %q: in the script after -c, write "$%s" instead of a placeholder`, what, text, variable)
}

// shellScriptsOf returns the texts that an executable's commands give to shells.
func shellScriptsOf(executable ivoa.Executable) (scripts []string) {
	for _, p := range programsOf(executable) {
		for i := range *p.command {
			if script := scriptOf((*p.command)[i:]); script != "" {
				scripts = append(scripts, script)
			}
		}
	}
	return scripts
}

// scriptOf returns the script of a command that is a shell with the option -c; "" for any other.
func scriptOf(command []string) string {
	if !slices.Contains([]string{"sh", "bash", "dash", "zsh", "ksh", "csh", "tcsh"}, path.Base(command[0])) {
		return ""
	}
	inline, isValue := false, false
	for _, word := range command[1:] {
		switch {
		case isValue:
			isValue = false
		case strings.HasPrefix(word, "--"):
			isValue = word == "--rcfile" || word == "--init-file"
		case strings.HasPrefix(word, "-"), strings.HasPrefix(word, "+"):
			inline, isValue = inline || strings.Contains(word, "c"), strings.ContainsAny(word, "oO") // as in -o pipefail
		case inline:
			return word
		default:
			return ""
		}
	}
	return ""
}

// checkLocations refuses a value or a file's name that makes no valid location for its run.
func checkLocations(request *ivoa.ExecutionRequest, indices ivoa.Indices) error {
	timing := Wanted(request)
	if timing.Each == nil && !timing.ByValue {
		return nil
	}
	for _, f := range request.Files() {
		location := ivoa.LocationOf(f.Data)
		if !isStored(f.Data) || !varies(f.Data, timing) {
			continue
		}
		for n := range indices.Count {
			values := valuesOfRun(timing, indices, n)
			if err := values.FillLocation(location, escapeValue).Err(); err != nil {
				return problem.New(problem.CodeInvalid, "run %d (%.200q) would have an invalid location: %v", values.Index, cmp.Or(values.File, values.Value), err)
			}
		}
	}
	return nil
}

// checkTargets refuses results that two runs would send to one place, because they have the same value, or their files the
// same name or stem.
func checkTargets(request *ivoa.ExecutionRequest, indices ivoa.Indices) error {
	timing := Wanted(request)
	if timing.Each == nil && !timing.ByValue {
		return nil
	}
	for _, f := range asked.Targets(request) {
		if !varies(f.Data, timing) {
			continue
		}
		seen := map[string]string{}
		for n := range indices.Count {
			values := valuesOfRun(timing, indices, n)
			name, target := cmp.Or(values.File, values.Value), values.Fill(addressOf(f.Data), nil)
			if other, taken := seen[target]; taken {
				return &problem.Problem{Code: problem.CodeInvalid, Detail: fmt.Sprintf("the runs of %q and %q would both send results to one place: add {index} to its URL", other, name)}
			}
			seen[target] = name
		}
	}
	return nil
}

// valuesOfRun returns what the nth run fills into locations. Its file lacks the mount point.
func valuesOfRun(timing *ivoa.ArrayTiming, indices ivoa.Indices, n int) ivoa.RunValues {
	values := timing.RunAt(n, indices.At(n))
	if timing.Each != nil && timing.FilesPerRun == 0 && n < len(timing.Each.Items) {
		values.File = ivoa.ItemName(timing.Each.Items[n])
	}
	return values
}

// addressOf returns the text that says which data are meant, or "". It may hold a credential.
func addressOf(d ivoa.DataResource) string {
	if name := objectNameOf(d); name != nil {
		return *name
	}
	return ivoa.LocationOf(d).Unredacted()
}

// rewriteAddress changes that text. The function is told how to escape values for it; nil: not at all.
func rewriteAddress(f ivoa.File, change func(address string, escape func(string) string) string) {
	if name := objectNameOf(f.Data); name != nil {
		*name = change(*name, nil)
	} else if simple, is := f.Data.(*ivoa.SimpleDataResource); is {
		*cmp.Or(f.Location, &simple.Location) = simple.Location.Rewrite(func(url string) string { return change(url, escapeValue) })
	}
}

// objectNameOf returns the name of data in a bucket or a catalogue, or nil.
func objectNameOf(d ivoa.DataResource) *string {
	switch d := d.(type) {
	case *ivoa.S3DataResource:
		return &d.Object
	case *ivoa.RucioDataResource:
		if d.Rucio != nil {
			return &d.Rucio.Object
		}
	case *ivoa.SkaoDataResource:
		if d.Skao != nil {
			return &d.Skao.ObjectName
		}
	case *ivoa.IvoaDataResource:
		if d.Ivoa != nil {
			return &d.Ivoa.Ivoid
		}
	}
	return nil
}

// escapeValue escapes a text for any part of a URL.
func escapeValue(value string) string { return strings.ReplaceAll(url.QueryEscape(value), "+", "%20") }

func varies(d ivoa.DataResource, timing *ivoa.ArrayTiming) bool { return timing.Varies(addressOf(d)) }

// HasOwnData reports whether the runs of an array differ in their data.
func HasOwnData(request *ivoa.ExecutionRequest, timing *ivoa.ArrayTiming) bool {
	isNumbered := func(f ivoa.File) bool { return varies(f.Data, timing) }
	return len(timing.AllInputs())+len(timing.AfterEach) > 0 || slices.ContainsFunc(request.Files(), isNumbered)
}

// fillInputs gives a run its own data, and fills in the placeholders of its command. An array whose runs all
// have the same data keeps its command as it is: earlier releases passed {index} on to programs.
func fillInputs(request *ivoa.ExecutionRequest, timing *ivoa.ArrayTiming, index int) error {
	if !HasOwnData(request, timing) && !timing.ByValue {
		return nil
	}
	inputs := timing.AllInputs()
	indices, err := ivoa.ParseOwnIndices(timing.Indices)
	if err != nil {
		return wrong("indices", err)
	}
	n := indices.Position(index)
	values := timing.RunAt(n, index)
	if timing.ByValue && values.Value == "" {
		return wrong("values", errors.New("a run has no value"))
	}
	var group []ivoa.DataResource
	if timing.FilesPerRun > 0 && timing.Each != nil {
		values.Files, group, err = takeGroup(request, timing, n)
		inputs = inputs[1:]
	} else {
		err = keepSource(request, timing, n)
	}
	if err != nil {
		return err
	}
	if timing.Inherited {
		values.Name = FileOfRun(timing, strconv.Itoa(index))
	}
	shared := slices.DeleteFunc(request.Files(), func(f ivoa.File) bool { return slices.Contains(group, f.Data) })
	for _, in := range inputs {
		d, err := dataOf(request, in)
		switch {
		case onlyNames(timing, in):
		case err != nil || n < 0 || n >= len(in.Items):
			return cmp.Or(err, wrong("each", errors.New("a run has no item")))
		case in != timing.Each:
			takeItem(request, d, in.Items[n])
		case timing.Inherited:
			values.File = path.Join(asked.MountPath(request, d), nameOfResult(d))
		default:
			values.File = path.Join(asked.MountPath(request, d), takeItem(request, d, in.Items[n]))
			if file, is := asked.InLiveVolume(request, d); is {
				values.File = file
				asked.DropData(request, d)
			}
		}
		shared = slices.DeleteFunc(shared, func(other ivoa.File) bool { return other.Data == d })
	}
	for _, f := range shared {
		rewriteAddress(f, values.Fill)
	}
	for _, p := range programsOf(request.Executable) {
		*p.command = values.FillCommand(*p.command)
		for name, value := range *p.environment {
			(*p.environment)[name] = values.Fill(value, nil)
		}
		if values.File != "" {
			p.set(fileVariable, values.File)
		}
		if list := strings.Join(values.Files, "\n"); list != "" {
			p.set(ivoa.FilesVariable, list)
		}
		if values.Value != "" {
			p.set(ivoa.ValueVariable, values.Value)
		}
	}
	return nil
}

// keepSource puts the source of the nth item in the place of the first source, and drops all others.
func keepSource(request *ivoa.ExecutionRequest, timing *ivoa.ArrayTiming, n int) error {
	if n >= 0 && n < len(timing.ItemSources) {
		first, err := dataOf(request, timing.Each)
		if err != nil {
			return err
		}
		own, err := dataNamed(request, timing.ItemSources[n])
		if err != nil {
			return err
		}
		own.Base().Meta, first.Base().Meta = first.Base().Meta, own.Base().Meta
		*own.Place() = *first.Place()
	}
	for _, source := range timing.Sources {
		if d, err := dataNamed(request, source.Data); err == nil && source.Data != timing.Each.Data {
			asked.DropData(request, d)
		}
	}
	return nil
}

// nameOfResult returns the name below the mount point of a job's results, or of one of them.
func nameOfResult(d ivoa.DataResource) string {
	location := ivoa.LocationOf(d)
	if location.Kind() == ivoa.OfJob || location.IsZero() {
		return location.Name()
	}
	return location.FileName()
}

// takeItem narrows a data resource to one item, and returns its path below the mount point.
func takeItem(request *ivoa.ExecutionRequest, d ivoa.DataResource, item string) string {
	name := ivoa.ItemName(item)
	if simple, is := d.(*ivoa.SimpleDataResource); is {
		if locations := ivoa.ItemLocations(item); locations != nil {
			asked.Relocate(request, simple, locations)
			return name
		}
		if at, _ := simple.Location.Stored(); isStored(d) {
			at = below(at, item)
			simple.Location = at.Location().WithExisted(simple.Location.Existed() && at.Directory()) // it was listed there
			return at.Name()
		}
	}
	d.Place().Only = item
	return name
}

// uploadsOf returns the uploads among the items of the runs that an array has to make, so that they are kept until
// it has ended. It fails if one of this node's is gone.
func (svc *Service) uploadsOf(caller identity.Caller, timing *ivoa.ArrayTiming, a *store.Array) (uploads []store.Staging, err error) {
	all, _ := ivoa.ParseIndices(timing.Indices) // both were checked
	made, _ := ivoa.ParseOwnIndices(a.Indices)
	for _, in := range timing.AllInputs() {
		for n := range made.Count {
			from, to := timing.ItemsOfRun(in, all.Position(made.At(n)))
			for _, f := range uploadsIn(in.Items[from:to]...) {
				if identity.NodeName(f.Node) == svc.Name && !svc.hasUpload(caller, f) {
					return nil, problem.New(problem.CodeConflict, "the file %q of run %d is not at %s, or has expired: upload it again", f.Name, made.At(n), f.Node)
				}
				uploads = append(uploads, store.Staging{Location: f.Location()})
			}
		}
	}
	return uploads, nil
}

// uploadsOfSources is uploadsOf for an array whose files aren't listed yet.
func uploadsOfSources(timing *ivoa.ArrayTiming) (uploads []store.Staging) {
	for _, source := range timing.Sources {
		for _, f := range uploadsIn(source.Items...) {
			uploads = append(uploads, store.Staging{Location: f.Location()})
		}
	}
	return uploads
}

func uploadsIn(items ...string) (uploads []ivoa.SentFile) {
	for _, item := range items {
		for _, location := range ivoa.ItemLocations(item) {
			if f, uploaded := location.Upload(); uploaded {
				uploads = append(uploads, f)
			}
		}
	}
	return uploads
}

func (svc *Service) hasUpload(caller identity.Caller, f ivoa.SentFile) (there bool) {
	if svc.UserFiles != nil {
		_, there = svc.UserFiles.Touch(blob.OfUser(caller.User, f.SHA256), f.SHA256)
	}
	return there
}

// FileOfRun is the name of a run's own file, or else its value, for messages; "" if it has neither.
func FileOfRun(timing *ivoa.ArrayTiming, name string) string {
	index, err := strconv.Atoi(name)
	if err != nil || timing == nil || timing.Each == nil && !timing.ByValue {
		return ""
	}
	indices, _ := ivoa.ParseOwnIndices(timing.Indices)
	n := indices.Position(index)
	if n < 0 {
		return ""
	}
	values := valuesOfRun(timing, indices, n)
	return cmp.Or(values.File, values.Value)
}
