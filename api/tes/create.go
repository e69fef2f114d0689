package tes

import (
	"context"
	"crypto/sha256"
	"encoding/hex"
	"encoding/json/v2"
	"errors"
	"net/http"
	"path"
	"regexp"
	"slices"
	"strings"
	"time"

	"starling/api/despatch"
	"starling/api/internal/web"
	"starling/api/ivoa"
	"starling/api/submit"
	"starling/node/controller/staging"
	"starling/node/problem"
)

const (
	// maxBody is how many bytes a task may have, with the content of its inputs, and maxTask
	// how many without, unless the site takes larger bodies: its session keeps several copies.
	maxBody = 16 << 20
	maxTask = 2 << 20
	// patience is how long a task is seen through whose client has left: it is whole or none.
	patience = 30 * time.Second
)

// create answers POST /tasks with the id of the task, once that is accepted for good.
func (h *Handlers) create(v *web.Context) error {
	key, err := v.IdempotencyKey()
	if err != nil {
		return err
	}
	var task Task
	sent := body{user: v.Caller.User}
	if err := v.WithBodyUpTo(maxBody, func(text []byte) error {
		sent.sha256 = sha256.Sum256(text)
		return v.ReadJSON(text, &task, json.MatchCaseInsensitiveNames(true))
	}); err != nil {
		return err
	}
	accept := func() (string, error) { return h.accept(v, &task, key) }
	if key != "" {
		id, err := accept()
		if err != nil {
			return err
		}
		return v.AnswerJSON(http.StatusOK, CreateTaskResponse{id})
	}
	id, heard, err := h.posts.once(sent, baseOf(v.Path()), v.Began, accept)
	if err != nil {
		heard()
		return err
	}
	err = v.AnswerJSON(http.StatusOK, CreateTaskResponse{id})
	if v.Request().Context().Err() == nil {
		heard()
	}
	return err
}

// baseOf is the part of a path by which the service was found.
func baseOf(path string) string { return strings.TrimSuffix(path, "/tasks") }

// accept has a task accepted where that is best, and returns its id.
func (h *Handlers) accept(v *web.Context, task *Task, key string) (_ string, err error) {
	defer func() {
		if err != nil && !v.Caller.Run.IsZero() {
			h.Broker.StepRefused(v.Caller.Run, task.Name, reasonFor(err))
		}
	}()
	task.dropEmptyContent()
	task.addPrefixes()
	if err := task.check(); err != nil {
		return "", err
	}
	if err := task.checkSize(max(maxTask, v.Service.Bodies.Bytes)); err != nil {
		return "", err
	}
	wishes, err := task.wishes(v.Began)
	if err != nil {
		return "", err
	}
	how, err := v.Asking()
	if err != nil {
		return "", err
	}
	how.Options, how.FewerCores = submit.WithDefaults(wishes.options, how.Options), wishes.fewerCores
	if err := h.Charge(v, wishes.proposal); err != nil {
		return "", err
	}
	inputs := h.Broker.Inputs(v.Caller)
	defer func() { inputs.Settle(err) }()
	found, err := h.find(v, task, inputs, !wishes.noMount)
	if err != nil {
		return "", err
	}
	if wishes.readOnly {
		found.readOnly = task.readOnlyDirectories(found)
	}
	request, err := task.request(found)
	if err != nil {
		return "", err
	}
	request.Schedule = wishes.schedule(v.Began)
	request.Executable.(*ivoa.Task).LeaveAbove = wishes.leaveAbove
	wishes.warn(request.Executable.Base(), v.Began)
	session, err := web.AfterLookUp(v, request, func(request *ivoa.ExecutionRequest) (*ivoa.Session, error) {
		ctx, cancel := context.WithTimeout(context.WithoutCancel(v.Request().Context()), patience)
		defer cancel()
		return h.Broker.Direct(ctx, v.Caller, request, nil, key, how)
	})
	if err != nil {
		return "", refusal(err)
	}
	return session.UUID(), nil
}

// dataLocation matches an input in a refusal: by its name, or in older releases by its place in the request.
var dataLocation = regexp.MustCompile(`input inputs/(\d+)|/data/(\d+)/location`)

// refusal says why nobody runs a task.
func refusal(err error) error {
	var no *problem.Problem
	if !errors.As(err, &no) || no.Code != problem.CodeRefused || no.Offers == nil || no.Offers.Meta == nil {
		return err
	}
	var reasons []string
	for _, m := range no.Offers.Meta.Messages {
		reason := dataLocation.ReplaceAllString(m.Text, "/inputs/$1$2/url")
		isReason := m.Level == ivoa.LevelError || m.Level == ivoa.LevelWarn // a site that couldn't be asked is a warning
		if isReason && !slices.Contains(reasons, reason) {
			reasons = append(reasons, reason)
		}
	}
	if len(reasons) == 0 {
		return err
	}
	return &web.Fault{Status: http.StatusBadRequest, Code: string(problem.CodeRefused), Detail: "no site runs this task: " + strings.Join(reasons, "; ")}
}

// reasonFor is what a client is told of an error, in one line.
func reasonFor(err error) string {
	var fault *web.Fault
	var wrong *problem.Problem
	switch {
	case errors.As(err, &fault):
		return strings.TrimPrefix(fault.Field+": "+fault.Detail, ": ")
	case errors.As(err, &wrong):
		return strings.TrimPrefix(wrong.Field+": "+wrong.Detail, ": ")
	}
	return "the node has failed; its log says why"
}

// find brings what a task sends along to this node, and finds out where everything else is.
func (h *Handlers) find(v *web.Context, task *Task, inputs *staging.Inputs, mayMount bool) (found places, err error) {
	for i, in := range task.Inputs {
		var location ivoa.Location
		if in.Content != nil {
			location, err = h.send(v, inputs, path.Base(in.Path), *in.Content)
		} else {
			location, err = h.locate(v, at("/inputs", i), in.URL)
			if in.Type != Directory && err == nil && h.isDirectory(v, location) { // Snakemake calls everything a file
				task.Inputs[i].Type = Directory
			}
			if task.Inputs[i].Type == Directory {
				location = location.AsDirectory()
			}
		}
		if err != nil {
			return found, err
		}
		var live *shared
		if in.Type == Directory && mayMount {
			live = h.mount(v, task, in, location)
		}
		if task.Inputs[i].Type == Directory && live == nil && hides(above(in.Path)) {
			return found, web.Invalid(at("/inputs", i)+"/path", "this directory is copied into the one above it, which can't be /: use another path, such as /data/input")
		}
		found.inputs, found.live = append(found.inputs, location), append(found.live, live)
	}
	for i, out := range task.Outputs {
		location, err := h.locate(v, at("/outputs", i), out.URL)
		if err != nil {
			return found, err
		}
		found.outputs = append(found.outputs, location)
	}
	return found, nil
}

func (h *Handlers) locate(v *web.Context, member string, url ivoa.Location) (ivoa.Location, error) {
	if h.Stores == nil {
		return url, nil
	}
	location, err := h.Stores.Find(v.Caller, url)
	var wrong *problem.Problem
	if errors.As(err, &wrong) && wrong.Field == "" {
		named := *wrong
		named.Field = member + "/url"
		return location, &named
	}
	return location, err
}

// send keeps the content of an input with the user's files, where nodes find it.
func (h *Handlers) send(v *web.Context, inputs *staging.Inputs, name, content string) (ivoa.Location, error) {
	sum := sha256.Sum256([]byte(content))
	f := ivoa.SentFile{Node: string(h.Node), SHA256: hex.EncodeToString(sum[:]), Name: name}
	size := int64(len(content))
	inputs.Add(f.SHA256)
	got, err := h.Broker.Send(v.Caller, despatch.Piece{SHA256: f.SHA256, Bytes: size}, strings.NewReader(content))
	if err == nil && got.Bytes != size {
		err = errors.New("a task's input was not kept whole")
	}
	return f.Location(), err
}
