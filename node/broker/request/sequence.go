package request

import (
	"bytes"
	"encoding/json/jsontext"
	"encoding/json/v2"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"starling/api/despatch"
	"starling/api/ivoa"
	"starling/node/broker/documents"
	"starling/node/store"
	"starling/node/workflow"
)

// OwnActions is how many actions of her own a user has written; 0 where the
// executable is to be run as a whole.
func OwnActions(e ivoa.Executable) int {
	if own, ok := e.(*ivoa.Sequence); ok {
		return len(own.Actions)
	}
	return 0
}

// sequence looks whether a user's own actions can be handed to an executor.
func (r *reader) sequence(own *ivoa.Sequence) {
	const path = "/executable/actions"
	switch n := len(own.Actions); {
	case n == 0:
		r.object(ivoa.MessageMissingRequiredValue, "{path} is missing: list the actions to perform", "path", path)
	case n > MaxActions:
		r.object(ivoa.MessageResourceLimit, "{path} has {count} actions; one job takes at most {limit}",
			"path", path, "count", strconv.Itoa(n), "limit", strconv.Itoa(MaxActions))
		return
	}
	for i, action := range own.Actions {
		if why := checkAction(action); why != "" {
			r.object(ivoa.MessageInvalidValue, "{path}: {reason}", "path", path+"/"+strconv.Itoa(i), "reason", why)
		}
	}
}

// checkAction says what is wrong with a user's own action; "" if nothing is.
func checkAction(action ivoa.Raw) string {
	if len(action) > MaxActionBytes {
		return fmt.Sprintf("the action has %d bytes; the limit is %d", len(action), MaxActionBytes)
	}
	if len(action) == 0 || action[0] != '{' {
		return "an action must be an object, with a kind if the executor requires one"
	}
	if depth := depthOf(action); depth > MaxActionDepth {
		return fmt.Sprintf("the action is nested %d levels deep; the limit is %d", depth, MaxActionDepth)
	}
	kind, err := kindOf(action)
	switch {
	case err != nil:
		return "the action's kind must be text"
	case len(kind) > maxActionKind:
		return fmt.Sprintf("the action's kind has %d bytes; the limit is %d", len(kind), maxActionKind)
	case slices.Contains([]string{despatch.ActionStageData, despatch.ActionRun, despatch.ActionSave, despatch.ActionRelease}, kind):
		return fmt.Sprintf("the kind %q is reserved for the broker's own actions; an executor couldn't tell them apart from yours", kind)
	}
	return ""
}

// kindOf is the kind that an action gives itself, ActionOwn where it gives none.
func kindOf(action ivoa.Raw) (string, error) {
	var has struct {
		Kind *string `json:"kind"`
	}
	if err := json.Unmarshal(action, &has); err != nil {
		return "", err
	}
	if has.Kind == nil || *has.Kind == "" {
		return despatch.ActionOwn, nil
	}
	return *has.Kind, nil
}

// depthOf is how deep a JSON value is nested: 1 for an object of scalars.
func depthOf(value ivoa.Raw) (deepest int) {
	decoder := jsontext.NewDecoder(bytes.NewReader(value), jsontext.AllowDuplicateNames(true))
	for {
		if _, err := decoder.ReadToken(); err != nil {
			return deepest
		}
		deepest = max(deepest, decoder.StackDepth())
	}
}

// SequenceOf is what an executor has to do for a session, in order. Of a workflow, engine is
// what runs it.
func SequenceOf(s *store.Session, request *ivoa.ExecutionRequest, engine *workflow.Start) ([]despatch.Action, error) {
	volumes, mounts := volumesOf(s, request)
	sequence := stagingOf(s, request, mounts)
	if w, is := request.Executable.(*ivoa.Workflow); is {
		return runOf(s, w, engine, sequence, volumes)
	}
	main, err := mainOf(request.Executable, volumes)
	if err != nil {
		return nil, err
	}
	return ended(append(sequence, main...)), nil
}

// ended adds to a sequence what follows its main actions.
func ended(sequence []despatch.Action) []despatch.Action {
	return append(sequence, despatch.Action{ID: SaveID, Kind: despatch.ActionSave}, despatch.Action{ID: releaseID, Kind: despatch.ActionRelease})
}

// volumesOf lists the volumes of a request, and which resource is mounted where.
func volumesOf(s *store.Session, request *ivoa.ExecutionRequest) (volumes []despatch.Volume, mounts map[string]*ivoa.SimpleVolumeMount) {
	mounts = map[string]*ivoa.SimpleVolumeMount{}
	taken := map[string]bool{}
	live, _ := Live(request)
	for _, v := range writtenLast(request.Compute.Mounted().Volumes) {
		if v, ok := v.(*ivoa.SimpleVolumeMount); ok {
			mounts[v.Resource] = v
			at := strings.TrimSuffix(v.Path, "/")
			if taken[at] {
				continue // data that share a place: one directory with all their files
			}
			taken[at] = true
			volume := despatch.Volume{Path: v.Path, Mode: modeOf(v), Name: v.Name(), Copy: v.Mode.Copied()}
			if id := documents.Resolve(v.Resource, s.Components); slices.ContainsFunc(s.Storage, func(st store.Storage) bool { return st.ID.String() == id }) {
				volume.Storage = id
			}
			if at, itself := live[v.Resource]; itself {
				volume.Live = &despatch.Live{Location: at.Location().Unredacted()}
			}
			volumes = append(volumes, volume)
		}
	}
	return volumes, mounts
}

// wholeOf says of a piece of data what to expect.
func wholeOf(d ivoa.DataResource) despatch.Stage {
	stage := despatch.Stage{Bytes: dataBytes(d)}
	if location := ivoa.LocationOf(d); !location.IsZero() {
		stage.Location, stage.Bytes, stage.File = location.Address().Unredacted(), location.Bytes(), nameOfItsOwn(location)
	}
	stage.SHA256, stage.Checksums = checksumsOf(d)
	return stage
}

// stagingOf is an action for each data resource. Inputs has its files.
func stagingOf(s *store.Session, request *ivoa.ExecutionRequest, mounts map[string]*ivoa.SimpleVolumeMount) []despatch.Action {
	var staging []despatch.Action
	n := 0 // of the data
	for i, c := range documents.Walk(&request.Components) {
		d, ok := c.(ivoa.DataResource)
		if !ok {
			continue
		}
		if n++; n <= len(s.Staging) && s.Staging[n-1].Live {
			continue
		}
		whole := wholeOf(d)
		stage := &whole
		stage.Data, stage.Name, stage.Kind = s.Components[i].String(), d.Base().Name(), d.Base().Kind
		source := ivoa.LocationOf(d).Address()
		if n <= len(s.Staging) {
			source = sourceOf(d, s.Staging[n-1])
		}
		stage.Location = source.Unredacted()
		// Data are mounted themselves, or lie in storage that is.
		mount := mounts[documents.PlaceRef(i)]
		if mount == nil {
			mount = mounts[d.Place().Storage]
		}
		if mount != nil {
			stage.Path, stage.Mode = mount.Path, modeOf(mount)
		}
		if len(filesOf(d)) > 0 && n <= len(s.Staging) {
			*stage = fileStage(*stage, ivoa.FoundFile{Size: d.Place().Found.Bytes()})
			stage.Files, source = d.Place().Found.Count(), ivoa.Location{}
		}
		id := StagePrefix + strconv.Itoa(n)
		stage.Layer = isLayer(d)
		fromHere(stage, source, s.Attempt.Ref, id)
		staging = append(staging, despatch.Action{ID: id, Kind: despatch.ActionStageData, Stage: stage})
	}
	return staging
}

// mainOf is what everything else of a sequence is there for: the executable to
// run, the steps of a task, or the actions that the user wrote herself, as they stand.
func mainOf(executable ivoa.Executable, volumes []despatch.Volume) ([]despatch.Action, error) {
	own, ok := executable.(*ivoa.Sequence)
	if !ok {
		return runsOf(executable, volumes)
	}
	var actions []despatch.Action
	for i, value := range own.Actions {
		kind, err := kindOf(value)
		if err != nil {
			return nil, fmt.Errorf("action %d: %w", i+1, err)
		}
		actions = append(actions, despatch.Action{ID: actionPrefix + strconv.Itoa(i+1), Kind: kind, Value: jsontext.Value(value)})
	}
	return actions, nil
}

// runsOf runs an executable, or each step of a task.
func runsOf(executable ivoa.Executable, volumes []despatch.Volume) ([]despatch.Action, error) {
	var actions []despatch.Action
	for i, p := range programs(executable) {
		encoded, err := ivoa.Encode(ivoa.JSON, p.Executable)
		if err != nil {
			return nil, err
		}
		id, step := RunAction(executable, i), 0
		if Steps(executable) > 0 {
			step = i + 1
		}
		actions = append(actions, despatch.Action{ID: id, Kind: despatch.ActionRun, Run: &despatch.Run{Executable: jsontext.Value(encoded), Volumes: volumes, Step: step}})
	}
	return actions, nil
}

// RunAction is the id of the action that runs one of an executable's programs, counted from 0.
func RunAction(executable ivoa.Executable, i int) string {
	if Steps(executable) == 0 {
		return runID
	}
	return runPrefix + strconv.Itoa(i+1)
}

// IsMain reports whether an action is one that the session is there for, and
// whether it is the last of those.
func IsMain(s *store.Session, id string) (main, isLast bool) {
	prefix, last := actionPrefix, s.Actions
	switch {
	case s.Steps > 0:
		prefix, last = runPrefix, s.Steps
	case s.Actions == 0:
		return id == runID, id == runID
	}
	number, own := strings.CutPrefix(id, prefix)
	return own, own && number == strconv.Itoa(last)
}

// The ids of the actions of a sequence. Those that stage data, the steps of a task and
// those that the user wrote herself are numbered from 1.
const (
	StagePrefix  = "stage-"
	actionPrefix = "action-"
	runID        = "run"
	runPrefix    = runID + "-"
	SaveID       = "save"
	releaseID    = "release"
)

// Bounds of a user's own sequence.
const (
	MaxActions     = 1000
	MaxActionBytes = 64 << 10
	MaxActionDepth = 16
	maxActionKind  = 200 // bytes
)

// NamesMain is IsMain for an action of a session that this node doesn't have.
func NamesMain(id string) bool {
	return id == runID || strings.HasPrefix(id, runPrefix) || strings.HasPrefix(id, actionPrefix)
}
