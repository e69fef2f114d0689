package fanout

import (
	"encoding/json/jsontext"
	"encoding/json/v2"
	"slices"

	"starling/api/ivoa"
	"starling/federation/text"
)

// Bounds of what is kept of other nodes' words.
const (
	mostText     = 500      // bytes of a sentence
	mostName     = 200      // of a name, a kind or a type
	mostMessages = 20       // of one offer, or beside the offers
	mostValues   = 32       // of one message
	mostWords    = 16 << 10 // bytes of all of those messages together
)

// plain makes of another node's words what may be shown: one short line of text,
// without URLs, which would lead past this node.
func plain(said string) string { return text.Clip(text.WithoutURLs(visible(said)), mostText) }

// visible puts text on one line, and leaves out what people don't see and terminals
// obey.
func visible(said string) string { return text.Line(said, len(said)) }

// short is what is kept of words that may name URLs.
func short(said string, most int) string { return text.Clip(visible(said), most) }

// messages keeps the first well-formed messages of an offer or an answer, up to the bounds.
func messages(list []ivoa.Message) []ivoa.Message {
	kept, size := wellFormed(list), 0
	for i, m := range kept {
		size += len(m.Kind) + len(m.Template) + len(m.Text)
		for name, value := range m.Values {
			size += len(name) + len(value)
		}
		if i == mostMessages || size > mostWords {
			return slices.Clone(kept[:i]) // so that the rest is freed
		}
	}
	return kept
}

// wellFormed keeps the well-formed messages of another node, and bounds each. They
// may name URLs of the user's own data; those of nodes have no business there.
func wellFormed(list []ivoa.Message) (kept []ivoa.Message) {
	for _, m := range list {
		m.Kind, m.Template, m.Text = short(m.Kind, mostName), short(m.Template, mostText), short(m.Text, mostText)
		if m.Kind == "" || m.Text == "" || len(m.Values) > mostValues || m.Time.IsZero() {
			continue
		}
		switch m.Level {
		case ivoa.LevelDebug, ivoa.LevelInfo, ivoa.LevelWarn, ivoa.LevelError, ivoa.LevelOther:
		default:
			continue
		}
		for name, value := range m.Values {
			if len(name) > mostName || name != visible(name) {
				delete(m.Values, name)
				continue
			}
			m.Values[name] = short(value, mostText)
		}
		kept = append(kept, m)
	}
	return kept
}

// tidy bounds what a node says of a component, and leaves out what may be done with
// it: that is no node's own idea.
func tidy(c *ivoa.Component) {
	if c.Meta == nil {
		return
	}
	m := c.Meta
	m.Name, m.Description = short(m.Name, mostText), short(m.Description, mostText)
	m.Messages, m.Options = messages(m.Messages), nil
}

// tidyWaiting bounds what a node says of a session's priority and start. A start of an unknown kind is no promise.
func tidyWaiting(s *ivoa.Session) {
	s.Priority = short(s.Priority, mostName)
	if s.Waiting == nil {
		return
	}
	s.Waiting.Reason = plain(s.Waiting.Reason)
	if v := s.Waiting.Verdict; v != nil {
		v.Outcome, v.Cause = short(v.Outcome, mostName), short(v.Cause, mostName)
	}
	if s.Waiting.Start != ivoa.StartReserved {
		s.Waiting.Start = ivoa.StartEstimated
	}
}

// detailOf is the detail of a problem document, "" if it is none, and whether it says that data are
// still being looked up.
func detailOf(body []byte) (detail string, pending bool) {
	if len(body) > mostProblem {
		return "", false
	}
	var problem struct {
		Type   string `json:"type"`
		Detail string `json:"detail"`
	}
	if json.Unmarshal(body, &problem, jsontext.AllowInvalidUTF8(true)) != nil {
		return "", false
	}
	return problem.Detail, problem.Type == "urn:starling:problem:pending"
}
