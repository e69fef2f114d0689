package offers

import (
	"net/http"

	"starling/accounting"
	"starling/api/ivoa"
	"starling/api/submit"
	"starling/federation/fanout"
	"starling/federation/identity"
	"starling/node/problem"
	"starling/node/store"
)

// Purpose is what becomes of the offers for a request.
type Purpose int

// The purposes.
const (
	// ToChoose: the user looks at them.
	ToChoose Purpose = iota
	// ToAccept: a node accepts the best for her, as a new job.
	ToAccept
	// ToStart: a node accepts the best for work that was accepted before, which is a run of an array or a step of a workflow.
	ToStart
	// ToPlace: a job that exists takes the best. It has waited for others, was changed, or moves.
	ToPlace
)

// Asking is the options of a request, and the circumstances in which it is made. Only the options stay with the job.
type Asking struct {
	submit.Options
	Purpose Purpose
	// Admitted is what this site knows of the user of accepted work. If it is nil, the caller is admitted now.
	Admitted *store.Admission
	// Estimate says that only the start and the price are wanted, so nothing is held.
	Estimate bool
	// Replaces are the id and the holds of a job that is being changed. They don't count against its estimate.
	Replaces []identity.UUID
	// Currency is that of the request's limit on money, if the job has had a site; "": each site takes the limit in its own.
	Currency accounting.Unit
	// Tariff is the one of this site's that was agreed for the job; "": the present one applies.
	Tariff accounting.TariffHash
	// For is the offer set that another node puts together, and asks for.
	For identity.UUID
	// Array is the array at this node that submits the request as a run. No offer is accepted once it has ended.
	Array identity.UUID
	// ArrayWorks says that the request is for a run of an array that has others which haven't failed.
	ArrayWorks bool
	// OnlyAtOnce says that the best offer is accepted only if the job needn't wait.
	OnlyAtOnce bool
	// FewerCores says that a workflow's engine asks for fewer cores if this step is refused.
	FewerCores bool
	// Forwarded says that a broker passes the request on, so no further broker is asked.
	Forwarded bool
	// Grants are those of the peer that asks, or of the job or array for which the request is made again.
	Grants fanout.Grants
	// Heard, if not nil, is told what other sites say as each of them has, before the answer is
	// put together; by several goroutines at once.
	Heard func(SiteAnswer)
}

// Again returns how to ask for a job that this site has accepted, or for a run of it.
func Again(s *store.Session, purpose Purpose) Asking {
	return Asking{
		Options: s.Options, Purpose: purpose, Admitted: store.AdmissionOf(s), Grants: s.StoreAccess.Grants,
		Currency: s.Terms.Currency(), Tariff: store.KeptTariff(s),
	}
}

// SiteAnswer is what another site says to a question.
type SiteAnswer struct {
	Site   identity.NodeName
	Offers []*ivoa.Session // with paths for URLs; not to be changed
	Why    *ivoa.Message   // there are none; nil: there are
}

// isAccepted reports whether some site has accepted the work already.
func (how Asking) isAccepted() bool { return how.Purpose == ToStart || how.Purpose == ToPlace }

// peerHeader tells a peer the circumstances. One of an earlier release knows only the header for moves.
func (how Asking) peerHeader() http.Header {
	header := http.Header{}
	setIf := func(is bool, name, value string) {
		if is {
			header.Set(name, value)
		}
	}
	setIf(how.Purpose != ToChoose, fanout.MoveHeader, fanout.MoveAuto)
	setIf(how.Purpose == ToPlace, fanout.MoveHeader, fanout.MoveNow)
	setIf(how.Purpose == ToStart, fanout.AcceptedHeader, "yes")
	setIf(how.Estimate, submit.EstimateHeader, "yes")
	setIf(how.ArrayWorks, fanout.ArrayWorksHeader, "yes")
	setIf(how.Currency != "", fanout.CurrencyHeader, string(how.Currency))
	for _, id := range how.Replaces {
		header.Add(fanout.ReplacesHeader, id.String())
	}
	return header
}

// maxReplaced is more than a job can have holds.
const maxReplaced = 32

// ReadPeer reads the circumstances from the headers of a peer's request.
func (how *Asking) ReadPeer(header http.Header) (err error) {
	switch move := header.Get(fanout.MoveHeader); {
	case move == fanout.MoveNow:
		how.Purpose = ToPlace
	case move == fanout.MoveAuto && header.Get(fanout.AcceptedHeader) != "":
		how.Purpose = ToStart
	case move == fanout.MoveAuto:
		how.Purpose = ToAccept
	}
	how.Estimate = header.Get(submit.EstimateHeader) != ""
	how.Grants, how.ArrayWorks = fanout.GrantsIn(header), header.Get(fanout.ArrayWorksHeader) != ""
	how.Currency = accounting.Unit(header.Get(fanout.CurrencyHeader))
	replaced := header.Values(fanout.ReplacesHeader)
	for _, text := range replaced[:min(len(replaced), maxReplaced)] {
		if id, err := identity.ParseUUID(text); err == nil && how.Estimate {
			how.Replaces = append(how.Replaces, id)
		}
	}
	if set := header.Get(fanout.SetHeader); set != "" {
		if how.For, err = identity.ParseUUID(set); err != nil {
			return &problem.Problem{Code: problem.CodeInvalid, Field: fanout.SetHeader, Detail: err.Error()}
		}
	}
	return nil
}
