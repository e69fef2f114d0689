package offers

import (
	"cmp"
	"context"
	"slices"
	"strconv"
	"strings"
	"time"

	"starling/api/despatch"
	"starling/api/ivoa"
	"starling/federation/identity"
	"starling/federation/text"
	"starling/node/broker/request"
	"starling/node/config"
	"starling/node/engine"
	"starling/node/workflow"
	"starling/scheduling"
)

// Known is what this node knows of what a request refers to.
func (svc *Service) Known(ctx context.Context, caller identity.Caller, req *ivoa.ExecutionRequest) (known request.Known) {
	svc.Engine.Decide(func(tx *engine.Tx) {
		known = request.Known{
			Kept: svc.booking.RecallStorage(tx, caller, req), Node: svc.Name.Tag(), Model: svc.dispatch.Transfers(tx), Cache: svc.Cache, Catalogues: svc.Catalogues, Directories: request.DirectoriesOf(svc.Node),
		}
	})
	if len(req.Data) > 0 {
		known.Executors = func(q *request.Parsed) (all []despatch.Registration) {
			svc.Engine.Decide(func(tx *engine.Tx) { all = svc.booking.Takers(tx, q) })
			return all
		}
	}
	if w, is := req.Executable.(*ivoa.Workflow); is {
		engines := svc.dispatch.Engines()
		known.Engines, known.Unusable = workflow.Usable(engines), workflow.Unusable(engines, w.Type)
		known.MayRunImage = svc.mayRunImage
	}
	return known
}

// Locates reports whether an executor that knows nothing of the data lake can fetch
// what lies in an element of the site.
func (svc *Service) Locates(r despatch.Registration) bool {
	return slices.Contains(r.Kinds, ivoa.KindSimpleData) && slices.ContainsFunc(svc.StorageElements, func(e config.StorageElement) bool {
		scheme, _, found := strings.Cut(e.URL, "://")
		return found && slices.Contains(r.Schemes, strings.ToLower(scheme))
	})
}

// MessageTransfer says from where the data of an offer come, and how long that takes:
// in values.bytes, how much they are; moved, how much of that comes from another site;
// seconds, until all are there; source, from where. Other nodes read it.
const MessageTransfer = "urn:starling:message:transfer"

// transferMessages say how the data of a question would come here.
func (q *Inquiry) transferMessages(now scheduling.Instant) []ivoa.Message {
	plan := q.Transfer
	if len(plan.Fetches) == 0 {
		if plan.Bytes == 0 || q.Asked.Node == "" {
			return nil
		}
		// The node that has asked ranks an offer last that says nothing of its data.
		return []ivoa.Message{ivoa.NewMessage(now.Time(), ivoa.LevelInfo, MessageTransfer, "{site}: all data are here",
			"site", string(q.svc.Name), "bytes", strconv.FormatInt(plan.Bytes, 10), "moved", "0", "seconds", "0")}
	}
	var here, far []string
	local, guessed, guess := 0, 0, int64(0)
	for _, f := range plan.Fetches {
		if f.Guessed {
			guessed, guess = guessed+1, f.Bytes
		}
		if f.Local {
			local++
			here = request.AddOnce(here, f.Source)
			continue
		}
		unnamed := "an unknown place"
		if len(f.Parts) > 0 {
			unnamed = "several places"
		}
		far = request.AddOnce(far, cmp.Or(f.Source, unnamed))
	}
	template := "{site}: copying {amount} from {source} takes about {time}; {here} of {items} inputs are here"
	source := far
	if len(far) == 0 {
		template, source = "{site}: all data are here, {amount} in {source}; reading them takes about {time}", here
	}
	if guessed > 0 {
		template += "; an input of unknown size is counted as {guess}"
	}
	const shown = 5
	if more := len(source) - shown; more > 0 {
		source = append(source[:shown:shown], strconv.Itoa(more)+" others")
	}
	amount := plan.Moved
	if len(far) == 0 {
		amount = plan.Bytes
	}
	return []ivoa.Message{ivoa.NewMessage(now.Time(), ivoa.LevelInfo, MessageTransfer, template,
		"site", string(q.svc.Name), "items", strconv.Itoa(len(plan.Fetches)), "here", strconv.Itoa(local), "source", strings.Join(source, ", "),
		"bytes", strconv.FormatInt(plan.Bytes, 10), "moved", strconv.FormatInt(plan.Moved, 10),
		"seconds", strconv.FormatFloat(plan.Span.Duration().Seconds(), 'f', -1, 64),
		"amount", text.Bytes(float64(amount)), "time", text.Duration(plan.Span.Duration().Round(time.Second)),
		"guessed", strconv.Itoa(guessed), "guess", text.Bytes(float64(guess)))}
}

// MessageInPlace says that data are read where they lie: in values.bytes, how much they are.
const MessageInPlace = "urn:starling:message:in-place"

func (q *Inquiry) inPlaceMessages(now scheduling.Instant) []ivoa.Message {
	in := q.InPlace
	if in.Mounts == 0 {
		return nil
	}
	template := "{site}: data are read in place from {source}, without a copy"
	if in.Bytes > 0 {
		template = "{site}: {amount} are read in place from {source}, without a copy"
	}
	if in.Copied > 0 {
		template += "; {copied} smaller files are copied, since a job has at most {limit} mounts"
	}
	return []ivoa.Message{ivoa.NewMessage(now.Time(), ivoa.LevelInfo, MessageInPlace, template,
		"site", string(q.svc.Name), "source", strings.Join(in.Sources, " and "), "bytes", strconv.FormatInt(in.Bytes, 10), "amount", text.Bytes(float64(in.Bytes)),
		"copied", strconv.Itoa(in.Copied), "limit", strconv.Itoa(despatch.MaxInPlace))}
}

// ReadTransfer reads what another node's offer says of its data: how long they take to
// come, and how many of how many bytes come from another site. What makes no sense is
// nothing, or as much as can be.
func ReadTransfer(offer *ivoa.Session) (span scheduling.Span, moved, bytes int64) {
	if offer.Meta == nil {
		return 0, 0, 0
	}
	for _, m := range offer.Meta.Messages {
		if m.Kind == MessageInPlace { // if nothing else is to come, this is all that the offer says
			bytes, _ = strconv.ParseInt(m.Values["bytes"], 10, 64)
			bytes = max(bytes, 1)
		}
		if m.Kind != MessageTransfer {
			continue
		}
		if seconds, err := strconv.ParseFloat(m.Values["seconds"], 64); err == nil && seconds > 0 {
			span = scheduling.Span(min(seconds*float64(scheduling.Second), float64(scheduling.MaxSpan/1024)))
		}
		bytes, _ = strconv.ParseInt(m.Values["bytes"], 10, 64) // out of range is the most there is
		moved, _ = strconv.ParseInt(m.Values["moved"], 10, 64)
		bytes = max(bytes, 0)
		return span, min(max(moved, 0), bytes), bytes
	}
	return 0, 0, bytes
}
