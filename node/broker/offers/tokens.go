package offers

import (
	"strconv"
	"strings"

	"starling/api/despatch"
	"starling/api/ivoa"
	"starling/federation/identity"
	"starling/node/broker/dispatch"
	"starling/node/broker/request"
	"starling/node/credentials"
	"starling/node/site"
	"starling/node/store"
	"starling/node/verdict"
	"starling/scheduling"
)

// Data that are given only to who shows a token of the user's (package
// credentials) are fetched with one that is got in exchange when she accepts an
// offer, kept sealed with the session, and handed to the executor with the
// despatch. An executor says by its kinds that it takes such work.

const MessageToken = store.MessageToken

// needTokens finds out which of a question's data want tokens, and says what
// becomes of that.
func (q *Inquiry) needTokens(caller identity.Caller) {
	if q.svc.Credentials == nil {
		return
	}
	cause := verdict.Unfit  // another site may need no token
	if caller.Loan != nil { // the job has all tokens that it will ever have
		cause = verdict.Invalid
	}
	say := func(level ivoa.Level, template string, pairs ...string) ivoa.Message {
		return ivoa.NewMessage(q.svc.Now().Time(), level, MessageToken, template, append(pairs, "site", string(q.svc.Name))...)
	}
	for _, n := range ServicesOf(q.svc, q.Staging) {
		if err := q.svc.Credentials.Missing(caller, n); err != nil {
			q.object(cause, say(ivoa.LevelError, "{site} has to ask {source} for the data, which needs a token; {reason}", "source", n.URL, "reason", err.Error()))
		}
	}
	needs, err := NeedsToRead(q.svc.Node, q.Request, q.Staging)
	if err != nil {
		q.object(cause, say(ivoa.LevelError, "{site}: {reason}", "reason", err.Error()))
		return
	}
	for _, n := range needs {
		if err := q.svc.Credentials.Missing(caller, n); err != nil {
			q.object(cause, say(ivoa.LevelError, "the data at {source} need a token; {reason}", "source", n.URL, "reason", err.Error()))
			continue
		}
		q.Remarks = append(q.Remarks, say(ivoa.LevelInfo, "to read the data at {source}, {site} would exchange your token at {issuer} for one with the scope {scope}",
			"source", n.URL, "issuer", n.Issuer, "scope", scopeText(n.Words)))
	}
	if len(needs) > 0 {
		q.DataKinds = request.AddOnce(q.DataKinds, despatch.KindDataToken)
		q.tokenEnds = caller.Subject.Expires
	}
	needs, err = NeedsToSend(q.svc.Node, q.Request)
	if err != nil {
		q.object(cause, say(ivoa.LevelError, "{site}: {reason}", "reason", err.Error()))
	}
	for _, n := range needs {
		if err := q.svc.Credentials.Missing(caller, n); err != nil {
			q.object(cause, say(ivoa.LevelError, "sending results to {target} needs a token; {reason}", "target", n.URL, "reason", err.Error()))
		}
		q.Lent = true
	}
}

// NeedsToRead lists the tokens that it takes to read the data of a request, and to use some services. Where a
// catalogue hands out the tokens for its storage, the one for that catalogue is among them.
func NeedsToRead(node *site.Node, req *ivoa.ExecutionRequest, staging []store.Staging, services ...string) ([]credentials.Need, error) {
	needs, err := node.Credentials.Needs(append(Locations(req, staging), services...))
	catalogues := node.Credentials.ServiceNeeds(dispatch.NewStorageTokens(node.Credentials, node.Catalogues, req.Data).Services())
	return credentials.Merged(append(needs, catalogues...)), err
}

// NeedsToSend lists the tokens that it takes to send the results of a request.
func NeedsToSend(node *site.Node, req *ivoa.ExecutionRequest) ([]credentials.Need, error) {
	var services []string
	for _, s := range request.Sendings(req) {
		services = append(services, node.ServicesOf(s.Location.Unredacted())...)
	}
	return node.Credentials.NeedsToWrite(services)
}

// scopeText is a scope for people. That for the files of a dataset may have a hundred words.
func scopeText(words []string) string {
	const shown = 10
	if more := len(words) - shown; more > 0 {
		return strings.Join(words[:shown], " ") + " and " + strconv.Itoa(more) + " more"
	}
	return strings.Join(words, " ")
}

// Locations are those from which a request's data are fetched.
func Locations(req *ivoa.ExecutionRequest, staging []store.Staging) []string {
	var all []string
	written := request.Written(req)
	for i, d := range req.Data {
		if simple, ok := d.(*ivoa.SimpleDataResource); ok && !written[i] {
			all = append(all, simple.Location.Address().Unredacted())
		}
	}
	for i, s := range staging {
		if s.Within != "" {
			all = append(all, s.Within)
		}
		if !s.Location.IsZero() {
			all = append(all, s.Location.Unredacted())
		}
		if i < len(req.Data) { // what comes with a workflow has no files
			all = append(all, request.FileLocations(req.Data[i], s)...)
		}
	}
	return all
}

// tokenMessages warns of an offer that begins when its user's token is over.
func tokenMessages(q *Inquiry, s *store.Session, now scheduling.Instant) []ivoa.Message {
	reads := s.Plan.RunStart()
	if !store.WantsToken(s) || q.tokenEnds.IsZero() || scheduling.InstantOf(q.tokenEnds) >= reads {
		return nil
	}
	return []ivoa.Message{ivoa.NewMessage(now.Time(), ivoa.LevelWarn, MessageToken,
		"the data need a token until {reads}, but yours expires at {ends}: a longer-lived token will be requested from your issuer when you accept",
		"reads", ivoa.FormatInstant(reads.Time()), "ends", ivoa.FormatInstant(q.tokenEnds))}
}
