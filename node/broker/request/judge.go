package request

import (
	"slices"
	"strconv"
	"strings"
	"time"

	"starling/api/ivoa"
)

// judge judges the values of a request, each by itself, and keeps what there is to say.
type judge struct {
	*Parsed
	now time.Time
}

func (j *judge) remark(kind, template string, pairs ...string) {
	j.Remarks = append(j.Remarks, j.say(ivoa.LevelWarn, kind, template, pairs))
}

// maxObjections bounds what a hopeless request is told.
const maxObjections = 50

func (j *judge) object(kind, template string, pairs ...string) {
	j.Hopeless = true
	j.objectHere(kind, template, pairs...)
}

// objectHere is object for what another site may see otherwise.
func (j *judge) objectHere(kind, template string, pairs ...string) {
	if len(j.Objections) < maxObjections {
		j.Objections = append(j.Objections, j.say(ivoa.LevelError, kind, template, pairs))
	}
}

// messageFound says what a node has found out about something that a request names.
const messageFound = "urn:starling:message:found"

// notice tells of something in the body that has no effect. Where it is a known
// property misspelt, an offer would not be of what the user wants: that is NO.
func (j *judge) notice(n ivoa.Notice) {
	switch level := ivoa.Level(n.Level); level {
	case ivoa.LevelInfo, ivoa.LevelWarn:
		j.Remarks = append(j.Remarks, j.say(level, messageFound, "{reason}", []string{"path", n.Path, "reason", n.Message}))
		return
	case ivoa.LevelError:
		j.object(ivoa.MessageResourceNotFound, "{reason}", "path", n.Path, "reason", n.Message)
		return
	}
	template, pairs := "{path}: {reason}", []string{"path", n.Path, "reason", n.Message}
	if n.Line > 0 {
		template, pairs = "line {line}: "+template, append(pairs, "line", strconv.Itoa(n.Line))
	}
	if n.Meant == "" {
		j.remark(ivoa.MessageInvalidValue, template, pairs...)
		return
	}
	pairs[3] = strings.TrimSuffix(n.Message, " ignored")
	j.object(ivoa.MessageInvalidValue, template+"; did you mean {meant}?", append(pairs, "meant", n.Meant)...)
}

func (j *judge) need(path, value string) {
	if strings.TrimSpace(value) == "" {
		j.object(ivoa.MessageMissingRequiredValue, "{path} is missing", "path", path)
	}
}

// wrong objects to a value for a reason; nil: there is none. The first reason is enough.
func (j *judge) wrong(path string, reason error) {
	if reason != nil && !slices.ContainsFunc(j.Objections, func(m ivoa.Message) bool { return m.Values["path"] == path }) {
		j.object(ivoa.MessageInvalidValue, "{path}: {reason}", "path", path, "reason", reason.Error())
	}
}

func (j *judge) unknown(what, kind string) {
	j.object(ivoa.MessageUnknownType, "{kind} is not a known kind of {what}", "kind", kind, "what", what)
}

// measure reads what is limited, which may be called by its short name: monetary.
func (j *judge) measure(path, prefix string, q *ivoa.Quantity) {
	j.need(path+"/type", q.Type)
	if q.Type != "" && !strings.Contains(q.Type, ":") {
		q.Type = prefix + q.Type
	}
}

// ordered objects to limits between which nothing lies.
func (j *judge) ordered(path string, least, most *float64) {
	if least != nil && most != nil && *least > *most {
		j.object(ivoa.MessageInvalidValue, "{path}: min {min} is more than max {max}", "path", path,
			"min", strconv.FormatFloat(*least, 'g', -1, 64), "max", strconv.FormatFloat(*most, 'g', -1, 64))
	}
}
