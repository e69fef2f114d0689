package tes

import (
	"net/url"
	"strings"

	"starling/api/internal/web"
	"starling/api/ivoa"
	"starling/federation/identity"
	"starling/node/controller/stageout"
	"starling/node/data/tree"
)

// outputs are the files that a task has sent to where they belong, once all of them are there.
// None are known of a session that another node has.
func (h *Handlers) outputs(v *web.Context, session *ivoa.Session, program *ivoa.Task) []OutputFileLog {
	logs := []OutputFileLog{}
	asked, err := documentOf(program)
	id, unread := identity.ParseUUID(session.UUID())
	if !stageout.Arrived(session) || len(program.Results) == 0 || err != nil || unread != nil {
		return logs
	}
	results, err := h.Broker.Results(v.Request().Context(), v.Caller, id)
	if err != nil {
		return logs
	}
	defer results.Close()
	for sent, err := range stageout.Matching(program, results) {
		if err != nil || sent.Result >= len(asked.Outputs) || sent.Kind == tree.Directory {
			continue
		}
		url := urlOf(asked.Outputs[sent.Result].URL.Unredacted(), program.Results[sent.Result].Location, sent.Location)
		if sent.Left {
			url = ivoa.Stored{Node: string(h.Node), Store: ivoa.StoreSessions, Path: session.UUID() + "/" + sent.Path}.Location().Unredacted()
		}
		logs = append(logs, OutputFileLog{URL: url, Path: sent.Written(), Size: sent.Size})
	}
	return logs
}

// urlOf is the URL by which a client knows a file of an output, that was sent to a location
// below another.
func urlOf(output string, above, location ivoa.Location) string {
	escaped, found := strings.CutPrefix(location.String(), above.String())
	name, err := url.PathUnescape(strings.TrimPrefix(escaped, "/"))
	switch {
	case !found || err != nil || name == "":
		return output
	case strings.HasPrefix(output, "/"): // a plain path, in which nothing is escaped
		return strings.TrimSuffix(output, "/") + "/" + name
	}
	return ivoa.SplitURL(output).Below(name).String()
}
