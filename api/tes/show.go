package tes

import (
	"io"

	"starling/api/internal/web"
	"starling/api/ivoa"
)

// show writes a session as a task.
func (h *Handlers) show(v *web.Context, session *ivoa.Session, shown view) (Task, error) {
	t, err := h.showListed(v, session, shown)
	if program, ok := session.Executable.(*ivoa.Task); err == nil && ok && shown != minimal {
		t.Logs, err = h.logs(v, session, program, shown)
	}
	return t, err
}

// showListed writes a session as a task of a list. Of one that was listed in brief there is no
// more than the MINIMAL view.
func (h *Handlers) showListed(v *web.Context, session *ivoa.Session, shown view) (Task, error) {
	program, ok := session.Executable.(*ivoa.Task)
	if shown == minimal || !ok {
		return Task{ID: session.UUID(), State: stateOf(session)}, nil
	}
	t, err := documentOf(program)
	if err != nil {
		return t, err
	}
	t.ID, t.State, t.Created = session.UUID(), stateOf(session), session.Meta.Created.Time
	room := int64(maxBody) // as when it was sent
	for i := range t.Inputs {
		h.showContent(v, &t.Inputs[i], shown, &room)
	}
	t.Logs = h.lastLog(v, session)
	return t, nil
}

// showContent shows an input whose content came with the task as it came: without a URL, and
// in the FULL view with its content, as long as that is kept. A file that was sent before, and
// for which there is no room, keeps its URL.
func (h *Handlers) showContent(v *web.Context, in *Input, shown view, room *int64) {
	f, uploaded := in.URL.Upload()
	if !uploaded {
		return
	}
	location := in.URL
	in.URL = ivoa.Location{}
	if shown != full {
		return
	}
	file, err := h.Broker.Sent(v.Caller, f.SHA256)
	if err != nil {
		return
	}
	defer file.Close()
	if info, err := file.Stat(); err != nil || info.Size() > *room {
		in.URL = location
		return
	}
	if content, err := io.ReadAll(io.LimitReader(file, *room)); err == nil {
		*room -= int64(len(content))
		text := string(content)
		in.Content = &text
	}
}

// shownBytes is how much of a task is what it was sent with, and what it has printed.
func (t *Task) shownBytes() (n int) {
	for _, in := range t.Inputs {
		if in.Content != nil {
			n += len(*in.Content)
		}
	}
	for _, attempt := range t.Logs {
		for _, log := range attempt.Logs {
			n += len(log.Stdout) + len(log.Stderr)
		}
	}
	return n
}
