package request

import (
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"starling/api/ivoa"
)

// IsArray reports whether it asks for runs that have indices.
func (w Wish) IsArray() bool { return w.Array != "" || len(w.Each)+len(w.Values)+len(w.AfterEach) > 0 }

// array asks for many runs, or for one that begins after others.
func (b *builder) array(w Wish) {
	t := &b.timing
	if t.MaxFailures = int64(w.MaxFailures); t.MaxFailures > 0 && !w.IsArray() {
		b.wrong("--max-failures", errors.New("it applies only to arrays: add --array, --each or --values"))
	}
	b.groups(w)
	t.UnlessExists = ivoa.ParseLocation(w.UnlessExists)
	if w.UnlessExists != "" && !w.IsArray() {
		b.wrong("--unless-exists", errors.New("it leaves out files or values: add --each or --values"))
	}
	if w.UnlessExists != "" && len(w.Each)+len(w.Values) > 0 && w.Array != "" && !strings.HasPrefix(w.Array, "%") {
		b.wrong("--array", ivoa.ErrChoosesAndLeavesOut)
	}
	if w.MaxCost > 0 && w.IsArray() {
		b.told("--max-cost")(fmt.Sprintf("each run may cost %s; only a budget limits the whole array", strconv.FormatFloat(w.MaxCost, 'f', -1, 64)))
	}
	if !w.IsArray() && len(w.After)+len(w.AfterAny) == 0 && !w.Hold {
		return
	}
	if w.Start != "" && !w.NotBefore && len(w.After)+len(w.AfterAny)+len(w.AfterEach) > 0 {
		b.wrong("--start", errors.New("it can't be combined with --after, which starts the job when other jobs have completed"))
	}
	if advice := w.SameRunsAdvice(); advice != "" && b.err == nil { // an error may have a line of its own
		b.hint("%s", advice)
	}
	if !w.fillsPlaceholders() && w.Array != "" && slices.ContainsFunc(w.Env, namesIndex) {
		b.hint("{index} in --env is replaced only if --data also contains {index}; the program can read its index from $STARLING_ARRAY_INDEX")
	}
	t.Kind, t.After, t.AfterAny = ivoa.KindArrayTiming, w.After, w.AfterAny
	if w.fillsPlaceholders() || len(w.AfterAny) > 0 {
		t.Kind = ivoa.KindRunsTiming
	}
	if t.AfterEach = w.AfterEach; t.NeedsPipelineKind() {
		t.Kind = ivoa.KindPipelineTiming
	}
	if len(w.Values) > 0 {
		t.Kind = ivoa.KindValuesTiming
	}
	if t.FilesPerRun > 0 {
		t.Kind = ivoa.KindGroupsTiming
	}
	if w.UnlessExists != "" || len(w.Columns) > 0 {
		t.Kind = ivoa.KindProductsTiming
	}
	if w.Hold {
		t.Kind = ivoa.KindHeldTiming
	}
	if len(w.AfterEach) > 0 && len(w.Each) == 0 && slices.Contains(w.Command, "{file}") {
		b.wrong("--after-each", errors.New("this flag doesn't set {file}: name the file with --each 'session:JOB/PATH'"))
	}
	if b.request.Schedule == nil {
		b.request.Schedule = &ivoa.RequestSchedule{}
	}
	b.request.Schedule.Timing = t
}

// groups asks for several files in each run.
func (b *builder) groups(w Wish) {
	const flag = "--files-per-run"
	b.timing.FilesPerRun = int64(w.FilesPerRun)
	switch {
	case w.FilesPerRun == 0 && len(w.Each) > 0 && slices.ContainsFunc(w.Command, ivoa.NamesFiles):
		b.hint("{files} is replaced only with %s; each run's one file is {file}", flag)
	case w.FilesPerRun == 0:
	case len(w.Each) == 0:
		b.wrong(flag, errors.New("it groups the files of --each: add --each 'PATTERN'"))
	case w.FilesPerRun > ivoa.MaxFilesPerRun:
		b.wrong(flag, fmt.Errorf("a run takes at most %d files", ivoa.MaxFilesPerRun))
	case slices.Contains(w.Command, "{file}"):
		meant := w.Line.Edited(func(word string) string { return strings.ReplaceAll(word, "{file}", ivoa.FilesPlaceholder) })
		b.wrong(flag, errors.New(w.advise("your program gets several files at once", "write {files}", meant)))
	}
}

// fillsPlaceholders reports whether the node replaces {index} in the command. It doesn't for runs that differ only in their index.
func (w Wish) fillsPlaceholders() bool {
	_, targets := splitOutputs(w.Outputs)
	return len(w.Each)+len(w.Values)+len(w.AfterEach) > 0 || slices.ContainsFunc(w.Data, namesIndex) ||
		slices.ContainsFunc(targets, func(to target) bool { return namesIndex(to.location) })
}

func namesIndex(word string) bool { return ivoa.Varies(word, false) }

// values asks for a run for each value that --array picks.
func (b *builder) values(w Wish) {
	switch {
	case len(w.Values) > 0 && len(w.Each) > 0:
		b.wrong("--values", errors.New("an array has a run for each value or for each file, so leave out --each or --values"))
	case len(w.Values) > 0 && len(w.Columns) == 0 && namedPlaceholder(w) != "":
		b.wrong("--values", fmt.Errorf("%s isn't replaced: a run has one value, {value}; for several, use --table FILE, or whole lines with --values @FILE", namedPlaceholder(w)))
	case len(w.Values) > 0 && b.err == nil:
		var err error
		b.timing.Columns = w.Columns
		b.timing.Values, b.timing.Indices, err = ivoa.ChooseItems(w.Values, b.timing.Indices)
		if err != nil {
			b.wrong("--array", fmt.Errorf("it picks among the values, which are numbered from 1 to %d", len(w.Values)))
		}
	case len(w.AfterEach) == 0 && w.IsArray() && slices.ContainsFunc(w.Command, ivoa.NamesValue):
		b.hint("{value} is replaced only with --values")
	}
}

// namedPlaceholder returns {a} if a command has it in place of {value}, and a value begins with a=.
func namedPlaceholder(w Wish) string {
	command := strings.Join(w.Command, " ")
	if ivoa.NamesValue(command) {
		return ""
	}
	for _, value := range w.Values {
		if name, _, is := strings.Cut(value, "="); is && name != "" && strings.Contains(strings.ReplaceAll(command, "${", ""), "{"+name+"}") {
			return "{" + name + "}"
		}
	}
	return ""
}

// indices checks --array. With --each, --values or --after-each it may be only a limit, such as %4.
func (b *builder) indices(w Wish) {
	b.timing.Indices = strings.TrimSpace(w.Array)
	if typed := w.Array; typed != "" {
		if len(w.Each)+len(w.Values)+len(w.AfterEach) > 0 && strings.HasPrefix(b.timing.Indices, "%") {
			typed = "1" + b.timing.Indices
		}
		_, err := ivoa.ParseIndices(typed)
		b.wrong("--array", err)
	}
}

// results adds the results of another job, if the text of --data names some: session:JOB[/PATH][:/path].
func (b *builder) results(w Wish, text string) bool {
	if !strings.HasPrefix(text, ivoa.ResultsPrefix) || exists(text) {
		return false
	}
	named, at := splitMount(strings.TrimPrefix(text, ivoa.ResultsPrefix))
	if d, name := b.resultsOf(w, "--data", named); d != nil {
		b.addRemote(d, name, at)
	}
	return true
}

// resultsOf reads JOB[/PATH], and returns those results and the job as it was typed; nil if something is wrong.
func (b *builder) resultsOf(w Wish, flag, named string) (d ivoa.DataResource, job string) {
	job, part, _ := strings.Cut(named, "/")
	if !ivoa.IsFileName(job) || w.FindJob == nil {
		b.wrong(flag, errors.New("expected session:JOB or session:JOB/PATH, with the name or the id of a job"))
		return nil, ""
	}
	id, err := w.FindJob(job)
	b.wrong(flag, err)
	b.wrong(flag, ivoa.CheckStoredPath(part))
	results := ivoa.ResultsOf{Session: id, Path: strings.TrimSuffix(part, "/"), Name: job}
	return simpleData(KeepPlaceholders(results.Location().Unredacted(), part)), job
}

// KeepPlaceholders unescapes the placeholders of a typed path in its location: the node looks for them as they were typed.
func KeepPlaceholders(location, typed string) string {
	for _, after := range strings.Split(typed, "{")[1:] {
		if word, _, closed := strings.Cut(after, "}"); closed && slices.Contains(ivoa.Placeholders("{"+word+"}"), word) {
			location = strings.ReplaceAll(location, "%7B"+ivoa.EscapePath(word)+"%7D", "{"+word+"}")
		}
	}
	return location
}

// addRemote adds data that needn't be uploaded, to be read at a path.
func (b *builder) addRemote(d ivoa.DataResource, name, at string) {
	d.Base().NeedMeta().Name = b.unique(name)
	b.request.Data = append(b.request.Data, d)
	b.read(d.Base().Name(), at)
}
