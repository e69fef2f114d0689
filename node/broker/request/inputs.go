package request

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"net/url"
	"path"
	"slices"
	"strconv"
	"strings"

	"starling/api/despatch"
	"starling/api/ivoa"
	"starling/federation/identity"
	"starling/node/broker/documents"
	"starling/node/data/catalogue"
	"starling/node/store"
	"starling/scheduling/bandwidth"
)

// Input is a file, or a directory of a store, as an executor fetches it.
type Input struct {
	// ID is that of its action: stage-2 for the second piece of data. The files of a dataset have their
	// position behind that, counted from 1: stage-2-7.
	ID string
	despatch.Stage
	// Source is the storage element or the host that it comes from; "" if that is the site itself.
	Source string
	// Shared is its place if it is to be mounted or cloned from the shared directory; zero otherwise.
	Shared ivoa.Stored
	// Size is its bytes, also if they are only estimated.
	Size int64
}

// Inputs are the files of a session's data.
type Inputs struct {
	session     *store.Session
	request     *ivoa.ExecutionRequest
	directories Directories
	stages      map[string]*despatch.Stage // by action
	copies      map[string]bool            // the UUIDs of the data that are writable copies
}

// InputsOf returns the inputs of a session's present attempt.
func InputsOf(s *store.Session, request *ivoa.ExecutionRequest, directories Directories) *Inputs {
	in := &Inputs{s, request, directories, map[string]*despatch.Stage{}, map[string]bool{}}
	_, mounts := volumesOf(s, request)
	for i, c := range documents.Walk(&request.Components) {
		if d, is := c.(ivoa.DataResource); is {
			v := cmp.Or(mounts[documents.PlaceRef(i)], mounts[d.Place().Storage])
			in.copies[s.Components[i].String()] = v != nil && v.Mode.Copied()
		}
	}
	for _, action := range stagingOf(s, request, mounts) {
		in.stages[action.ID] = action.Stage
	}
	return in
}

// ErrNoInput says that a session has no such action, or the action no such file.
var ErrNoInput = errors.New("that file is not an input of this attempt")

// Page returns up to limit files of an action, from a position on, and the position of the next; 0 after the
// last. list is the open list of a large dataset (ListOf), and nil for other data.
func (in *Inputs) Page(action string, from int64, limit int, list io.ReadSeeker) (page []Input, next int64, err error) {
	n, _ := Staged(in.session, action)
	whole := in.stages[action]
	if whole == nil || n == 0 || from < 0 {
		return nil, 0, ErrNoInput
	}
	d, staging := in.request.Data[n-1], in.session.Staging[n-1]
	if whole.Files == 0 {
		return []Input{in.single(action, d, staging)}, 0, nil
	}
	read, err := in.reader(d, from, list)
	for next = from; err == nil; {
		f, after, failed := read()
		if err = failed; err != nil || len(page) == limit {
			break
		}
		page = append(page, in.file(*whole, action+"-"+strconv.FormatInt(next+1, 10), f, staging))
		next = after
	}
	if err == io.EOF {
		return page, 0, nil
	}
	return page, next, err
}

// reader returns a function that reads the files of a dataset, each with the position of the next.
func (in *Inputs) reader(d ivoa.DataResource, from int64, list io.ReadSeeker) (func() (catalogue.Listed, int64, error), error) {
	parts := filesOf(d)
	if list == nil {
		return func() (catalogue.Listed, int64, error) {
			if from++; from > int64(len(parts)) {
				return catalogue.Listed{}, 0, io.EOF
			}
			return catalogue.Listed{FoundFile: parts[from-1], Group: int(from - 1)}, from, nil
		}, nil
	}
	lines, err := catalogue.NewListReader(list, from)
	return func() (catalogue.Listed, int64, error) {
		f, err := lines.Next()
		if err == nil { // another node may have written it
			err = catalogue.CheckFile(f.FoundFile)
		}
		if err == nil && (f.Name == "" || f.Group < 0 || f.Group >= len(parts)) {
			err = fmt.Errorf("its file list contains %.80q, which isn't in any of its groups", f.Name)
		}
		return f, lines.Offset, err
	}, err
}

// ListOf returns the upload that lists the files of an action, if they are that many.
func ListOf(s *store.Session, action string) (list ivoa.SentFile, listed bool) {
	n, _ := Staged(s, action)
	if n == 0 || len(s.Staging[n-1].Files) == 0 {
		return list, false
	}
	return s.Staging[n-1].Location.Upload()
}

// single is the input of data that are one file, or a directory of a store.
func (in *Inputs) single(action string, d ivoa.DataResource, s store.Staging) Input {
	input, location := Input{ID: action, Stage: *in.stages[action]}, sourceOf(d, s)
	if input.Here { // a replica in a store must not be mounted: access is checked only for simple data
		location = heldLocation(d)
	}
	if !input.Here && (!s.Local || s.Source == bandwidth.Cache) {
		input.Source = cmp.Or(s.Source, "elsewhere")
	}
	if len(s.InPlace) > 0 {
		input.InPlace, input.Source = in.directories.Find(location), ""
	}
	if in.copies[input.Data] {
		input.InPlace = in.directories.Find(location)
	}
	if input.Size = dataBytes(d); input.InPlace == nil && in.session.Attempt.Shared && (len(s.InPlace) > 0 || in.copies[input.Data] && input.Size >= MinShared) {
		input.Shared, _ = ivoa.LocationOf(d).Stored()
	}
	if _, simple := d.(*ivoa.SimpleDataResource); !simple {
		input.Replicas = replicas(copiesOf(d, in.directories.Elements), input.Location)
	}
	return input
}

// file is the input of one file of a dataset.
func (in *Inputs) file(whole despatch.Stage, id string, f catalogue.Listed, s store.Staging) Input {
	input := Input{ID: id, Stage: fileStage(whole, f.FoundFile)}
	var chosen ivoa.FoundCopy
	if f.Group < len(s.Files) && s.Files[f.Group] >= 0 && s.Files[f.Group] < len(f.Copies) {
		chosen = f.Copies[s.Files[f.Group]]
		input.Location, input.Source = chosen.Location, cmp.Or(chosen.Element, URLHost(chosen.Location))
	}
	if _, mounted := slices.BinarySearch(s.InPlace, f.Group); mounted {
		input.InPlace, input.Source = in.directories.Find(chosen.At()), ""
	}
	if in.copies[whole.Data] {
		input.InPlace = in.directories.Find(chosen.At())
	}
	if whole.Path != "" {
		input.Path = path.Join(whole.Path, path.Dir(f.Name))
	}
	input.Files, input.File, input.Replicas = 0, path.Base(f.Name), replicas(copiesOfFile(f.FoundFile), input.Location)
	return input
}

// maxReplicas is how many other copies of a file are tried.
const maxReplicas = 5

// replicas are the copies beside the chosen one that any executor can fetch.
func replicas(copies []copied, chosen string) (others []despatch.Replica) {
	for _, c := range copies {
		url := c.location.Unredacted()
		if web := strings.HasPrefix(url, "https://") || strings.HasPrefix(url, "http://"); web && url != chosen && len(others) < maxReplicas {
			others = append(others, despatch.Replica{Location: url})
		}
	}
	return others
}

// ReplicaLocations are the URLs of all copies of a request's data, as far as tokens depend on them.
func ReplicaLocations(req *ivoa.ExecutionRequest) (all []string) {
	for _, d := range read(req.Data, Written(req)) {
		copies := copiesOf(d, nil)
		for _, f := range filesOf(d) {
			copies = append(copies, copiesOfFile(f)...)
		}
		for _, c := range copies {
			all = append(all, c.location.Unredacted())
		}
	}
	return all
}

// SplitInput takes an Input's ID apart.
func SplitInput(id string) (action string, position int64) {
	number, file, _ := strings.Cut(strings.TrimPrefix(id, StagePrefix), "-")
	position, _ = strconv.ParseInt(cmp.Or(file, "1"), 10, 64)
	return StagePrefix + number, position - 1
}

// ListingAction stands in the place of an action in the path of a listing.
const ListingAction = "listing"

// ListingPath is where an executor reads the files of an action, from a position on.
func ListingPath(ref identity.UUID, action string, from int64) string {
	return StagedPath(ref, ListingAction) + "/" + action + "-" + strconv.FormatInt(from+1, 10)
}

// ByNode has an executor fetch a file from its own node.
func ByNode(stage *despatch.Stage, ref identity.UUID, action string) {
	name := "data"
	if u, err := url.Parse(stage.Location); err == nil && strings.Trim(path.Base(u.Path), "./") != "" {
		name = path.Base(u.Path)
	}
	stage.Here, stage.Location = true, StagedPath(ref, action)+"/"+url.PathEscape(name)
}
