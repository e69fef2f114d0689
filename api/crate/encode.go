package crate

import (
	"cmp"
	"crypto/sha256"
	"encoding/json/jsontext"
	"encoding/json/v2"
	"fmt"
	"maps"
	"net/url"
	"path"
	"slices"
	"strconv"
	"strings"
	"unicode"

	"starling/api/ivoa"
)

const (
	specification = "https://w3id.org/ro/crate/1.1"
	profile       = "https://w3id.org/ro/wfrun/process/0.5"
	terms         = "https://w3id.org/ro/terms/workflow-run"
)

// Layout returns where a result lies in the crate's directory, or "" if it isn't there. Its name is the one that
// `starling files` lists.
type Layout func(name string) string

// Downloaded is the Layout of `starling files --all`.
func Downloaded(name string) string { return name }

type encoder struct {
	graph    []*entity
	root     *entity
	added    map[string]bool
	jobs     map[string]*Job
	listedBy map[string]ref // the input that has the members of each archive
	archives map[string]*Archive
	results  map[string]refs // by job, in the order of its Results
	digests  digestCounts
}

// Encode writes the metadata of the first job's crate. The same lineage always gives the same bytes, so that a
// delivery can be repeated.
func (l Lineage) Encode(layout Layout) ([]byte, error) {
	e, first := &encoder{archives: l.Archives, listedBy: map[string]ref{}, added: map[string]bool{}, jobs: map[string]*Job{}, results: map[string]refs{}}, l.Jobs[0]
	for _, j := range l.Jobs {
		e.jobs[j.ID] = j
	}
	e.digests = countDigests(l.Jobs)
	e.addRoot(first)
	e.addComments(gapPrefix, "Missing from this crate", l.AllGaps())
	for _, j := range e.runsOf(first) {
		e.addResults(j, first.Array, layout)
	}
	for _, j := range l.Jobs {
		e.addResults(j, false, func(string) string { return "" })
	}
	for _, j := range l.Jobs {
		e.addAction(j)
	}
	e.addLinks(first)
	e.addPrinted(first)
	if err := e.addRequest(first); err != nil {
		return nil, err
	}
	text, err := json.Marshal(struct {
		Context []string  `json:"@context"`
		Graph   []*entity `json:"@graph"`
	}{[]string{specification + "/context", terms + "/context"}, e.graph}, jsontext.WithIndent(" "), jsontext.AllowInvalidUTF8(true))
	return append(text, '\n'), err
}

// add puts an entity into the graph, unless one with its id is there.
func (e *encoder) add(n *entity) ref {
	if !e.added[n.ID] {
		e.added[n.ID], e.graph = true, append(e.graph, n)
	}
	return ref{n.ID}
}

// localID names an entity by its content, so that jobs share it.
func localID(kind string, content ...string) string {
	return fmt.Sprintf("#%s-%.8x", kind, sha256.Sum256(fmt.Appendf(nil, "%q", content)))
}

func (e *encoder) addNamed(kind, name string) ref {
	return e.add(&entity{ID: localID(strings.ToLower(kind), name), Type: kind, Name: name})
}

func (e *encoder) addValue(name, value string) ref {
	return e.add(&entity{ID: localID("value", name, value), Type: "PropertyValue", Name: name, Value: value})
}

func (e *encoder) addComments(prefix, name string, texts []string) {
	for i, text := range texts {
		e.root.Comment = append(e.root.Comment, e.add(&entity{ID: prefix + strconv.Itoa(i+1), Type: "Comment", Name: name, Text: text}))
	}
}

func (e *encoder) addRoot(j *Job) {
	e.add(&entity{ID: FileName, Type: "CreativeWork", ConformsTo: refs{{specification}}, About: refs{{rootID}}})
	e.root = &entity{
		ID: rootID, Type: "Dataset", Name: "Results of " + j.Label(), DatePublished: timestamp(j.Ended), About: refs{{jobPrefix + j.ID}},
		Description: "The results of Starling job " + j.ID + ", and the jobs and data that they derive from.",
	}
	e.add(e.root)
	e.root.Author = refs{e.addNamed("Person", j.User)}
	e.root.ConformsTo = refs{e.add(&entity{ID: profile, Type: "CreativeWork", Name: "Process Run Crate", Version: path.Base(profile)})}
	e.root.License = refs{e.add(&entity{ID: "#license", Type: "CreativeWork", Name: "Not specified", Description: "The owner of these results has not chosen a licence."})}
}

// runsOf returns the jobs that have written a job's results: an array's runs, or the job itself.
func (e *encoder) runsOf(j *Job) (runs []*Job) {
	if !j.Array {
		return []*Job{j}
	}
	for _, id := range j.Parts {
		if run := e.jobs[id]; run != nil {
			runs = append(runs, run)
		}
	}
	return runs
}

func (e *encoder) addResults(j *Job, belowIndex bool, layout Layout) {
	if e.results[j.ID] != nil {
		return
	}
	for _, f := range j.Results {
		if belowIndex {
			f.Name = path.Join(j.Run, f.Name)
		}
		file := e.fileEntity("#"+j.ID+"/"+escape(f.Name), f)
		if at := layout(f.Name); at != "" && !e.added[escape(at)] {
			file.ID = escape(at)
			e.root.HasPart = append(e.root.HasPart, ref{file.ID})
		}
		file.Name, file.AlternateName, file.ContentSize = path.Base(f.Name), f.Name, strconv.FormatInt(f.Bytes, 10)
		e.results[j.ID] = append(e.results[j.ID], e.add(file))
	}
}

// escape makes a path a relative URI. A colon would make its beginning a scheme, and an @ a keyword of JSON-LD.
func escape(name string) string {
	return strings.ReplaceAll(strings.ReplaceAll(url.QueryEscape(name), "+", "%20"), "%2F", "/")
}

func plainFile(id string, f File) *entity {
	file := &entity{ID: id, Type: "File", Name: f.Name, Identifier: f.Identifier.Unredacted(), SHA256: f.SHA256, EncodingFormat: mediaType(f.Name)}
	if f.Bytes > 0 {
		file.ContentSize = strconv.FormatInt(f.Bytes, 10)
	}
	return file
}

func (e *encoder) fileEntity(id string, f File) *entity {
	file := plainFile(id, f)
	for _, sum := range f.Checksums {
		if sum.Type == "sha256" {
			file.SHA256 = cmp.Or(file.SHA256, sum.Value)
		} else {
			file.AdditionalProperty = append(file.AdditionalProperty, e.addValue(sum.Type, sum.Value))
		}
	}
	return file
}

func (e *encoder) addAction(j *Job) {
	action := &entity{
		ID: jobPrefix + j.ID, Type: "CreateAction", Name: cmp.Or(j.Name, j.ID), StartTime: timestamp(j.Started), EndTime: timestamp(j.Ended),
		ActionStatus: "http://schema.org/CompletedActionStatus", Error: j.Error,
	}
	if j.Error != "" {
		action.ActionStatus = "http://schema.org/FailedActionStatus"
	}
	e.root.Mentions = append(e.root.Mentions, e.add(action))
	action.Agent, action.Location = refs{e.addNamed("Person", j.User)}, refs{e.addNamed("Place", j.Site)}
	e.addPrograms(action, j)
	e.addAttempts(action, j.Attempts)
	for _, in := range j.Inputs {
		action.Object = append(action.Object, e.addInput(in))
	}
	for _, run := range e.runsOf(j) {
		action.Result = append(action.Result, e.results[run.ID]...)
	}
	for _, id := range j.Synced {
		action.IsBasedOn = append(action.IsBasedOn, ref{jobPrefix + id})
	}
	for _, id := range j.Parts {
		action.HasPart = append(action.HasPart, ref{jobPrefix + id})
	}
}

func (e *encoder) addPrograms(action *entity, j *Job) {
	var names, lines []string
	var packages refs
	for _, p := range j.Programs {
		packages = append(packages, e.addPackages(p)...)
		names, lines = append(names, p.Name), append(lines, commandLine(p.Command))
		for _, name := range slices.Sorted(maps.Keys(p.Environment)) {
			action.Environment = append(action.Environment, e.addValue(name, p.Environment[name]))
		}
		if p.Image != "" && !j.Array { // its runs know the digest
			action.ContainerImage = append(action.ContainerImage, e.addImage(p))
		}
	}
	action.Description, action.Instrument = strings.Join(lines, "\n"), refs{e.addSoftware(strings.Join(names, ", "), packages)}
}

// commandLine quotes a command for a shell.
func commandLine(command []string) string {
	special := func(r rune) bool {
		return !unicode.IsLetter(r) && !unicode.IsDigit(r) && !strings.ContainsRune("-_./:=,+@%", r)
	}
	words := slices.Clone(command)
	for i, word := range words {
		if word == "" || strings.ContainsFunc(word, special) {
			words[i] = "'" + strings.ReplaceAll(word, "'", `'\''`) + "'"
		}
	}
	return strings.Join(words, " ")
}

func (e *encoder) addImage(p Program) ref {
	kind := "#DockerImage"
	if p.SIF {
		kind = "#SIFImage"
	}
	p.Digest = e.digests.commonest(p)
	return e.add(&entity{
		ID: localID("image", p.Image, p.Digest), Type: "ContainerImage", AdditionalType: refs{{terms + kind}},
		Registry: p.Registry, Name: cmp.Or(p.Repository, p.Image), Tag: p.Tag, SHA256: strings.TrimPrefix(p.Digest, "sha256:"),
	})
}

func (e *encoder) addAttempts(action *entity, attempts []Attempt) {
	id, kWh := "#"+strings.TrimPrefix(action.ID, jobPrefix), 0.0
	for i, a := range attempts {
		kWh += a.KWh
		action.HasPart = append(action.HasPart, e.add(&entity{
			ID: fmt.Sprintf("%s-attempt-%d", id, i+1), Type: "Action", Name: fmt.Sprintf("Attempt %d", i+1), Description: a.Outcome,
			StartTime: timestamp(a.Started), EndTime: timestamp(a.Ended), Location: refs{e.addNamed("Place", a.Site)},
		}))
	}
	if kWh > 0 {
		action.ResourceUsage = refs{e.add(&entity{ID: id + "-energy", Type: "PropertyValue", Name: "energy", Value: kWh, UnitText: "kWh"})}
	}
}

func (e *encoder) addInput(in Input) ref {
	id := localID("input", in.Name, in.Identifier.Unredacted(), in.SHA256, in.Listing)
	if e.added[id] {
		return ref{id}
	}
	input := e.fileEntity(id, in.File)
	if in.Mounted {
		input.Description = "The job worked in this directory at the site. Its contents were not verified, and other jobs may have changed them."
	}
	if a := in.Superseded; a != nil {
		input.IsBasedOn = refs{e.add(&entity{
			ID: id + "-attempt", Type: "Action", Name: "Superseded attempt of job " + in.Job, Description: a.Outcome,
			StartTime: timestamp(a.Started), EndTime: timestamp(a.Ended), Location: refs{e.addNamed("Place", a.Site)},
		})}
	} else if in.Job != "" {
		input.IsBasedOn = refs{{jobPrefix + in.Job}}
	}
	selected := e.selectedResults(in)
	if !in.Directory && len(selected) == 1 {
		return selected[0]
	}
	if e.add(input); in.Directory {
		input.Type, input.EncodingFormat, input.HasPart = "Collection", "", selected
		e.root.Mentions = append(e.root.Mentions, ref{id})
	}
	if sum := ArchiveAt(in.Identifier); sum != "" {
		e.addMembers(input, sum)
	}
	for _, f := range in.Files {
		input.HasPart = append(input.HasPart, e.add(e.fileEntity(id+"/"+escape(f.Name), f)))
	}
	return ref{id}
}

// selectedResults returns the results of earlier jobs that an input consists of.
func (e *encoder) selectedResults(in Input) (files refs) {
	source := e.jobs[in.Job]
	if source == nil || in.Superseded != nil {
		return nil
	}
	other := ivoa.OtherSpelling(in.Path, ivoa.AnyStart)
	for _, run := range e.runsOf(source) {
		if source.Array && (run.Error != "" || run.Site != in.Identifier.Site()) { // each site's runs are one input
			continue
		}
		for i, f := range run.Results {
			if name := f.Name + "/"; in.Path == "" || strings.HasPrefix(name, in.Path+"/") || strings.HasPrefix(name, other+"/") {
				files = append(files, e.results[run.ID][i])
			}
		}
	}
	return files
}
