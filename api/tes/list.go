package tes

import (
	"net/http"
	"strconv"
	"strings"

	"starling/api/internal/web"
	"starling/api/ivoa"
	"starling/federation/identity"
	"starling/node/broker/sessions"
)

// Bounds of a page of tasks.
const (
	defaultPage = 256
	maxPage     = 2047
)

// list answers GET /tasks: the caller's tasks at all nodes, the newest first.
func (h *Handlers) list(v *web.Context) error {
	q := v.AnyQuery()
	filter := sessions.SessionFilter{Kind: ivoa.KindTask, NamePrefix: q.Text("name_prefix"), Labels: tagsOf(q)}
	state, known := State(strings.ToUpper(q.Text("state"))), false
	if filter.Phases, known = phasesOf(state); !known {
		q.Wrong("state", "there is no state "+web.Clip(string(state)))
	}
	shown, size, token := viewOf(q), pageSize(q), q.Text("page_token")
	if _, err := identity.ParseUUID(token); token != "" && err != nil {
		q.Wrong("page_token", "this is not the next_page_token of a list")
	}
	if q.Err != nil {
		return q.Err
	}
	page := ListTasksResponse{Tasks: []Task{}}
	if len(filter.Phases) == 0 {
		return v.AnswerJSON(http.StatusOK, page)
	}
	filter.Brief = shown == minimal
	found, err := h.Broker.Sessions(v.Request().Context(), v.Caller, filter, token, size)
	if err != nil {
		return err
	}
	page.NextPageToken = found.Cursor
	room := maxBody
	for i, session := range found.Sessions {
		if state != "" && stateOf(session) != state {
			continue
		}
		show := h.showListed
		if shown == full {
			show = h.show
		}
		task, err := show(v, session, shown)
		if err != nil {
			return err
		}
		page.Tasks = append(page.Tasks, task)
		if room -= task.shownBytes(); room <= 0 && i < len(found.Sessions)-1 { // the others are on the next page
			page.NextPageToken = session.UUID()
			break
		}
	}
	return v.AnswerJSON(http.StatusOK, page)
}

// pageSize is how many tasks are wanted at once.
func pageSize(q *web.Query) int {
	text := q.Text("page_size")
	if text == "" {
		return defaultPage
	}
	n, err := strconv.Atoi(text)
	if err != nil || n < 1 || n > maxPage {
		q.Wrong("page_size", "want a whole number from 1 to "+strconv.Itoa(maxPage))
	}
	return n
}

// tagsOf are the tags that tasks must have: the nth tag_key with the nth tag_value, and with
// any where there is none.
func tagsOf(q *web.Query) map[string]string {
	keys, values := q.All("tag_key"), q.All("tag_value")
	if len(values) > len(keys) {
		q.Wrong("tag_value", "there are more values than keys")
	}
	tags := make(map[string]string, len(keys))
	for i, key := range keys {
		tags[key] = ""
		if i < len(values) {
			tags[key] = values[i]
		}
	}
	return tags
}
