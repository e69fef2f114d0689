package offers

import (
	"errors"
	"maps"
	"slices"

	"starling/api/ivoa"
	"starling/node/billing"
	"starling/node/problem"
	"starling/scheduling"
)

// refusalKinds says which kind of message a refusal of a timeline becomes.
var refusalKinds = map[scheduling.Code]string{
	scheduling.CodeInvalid:       ivoa.MessageInvalidValue,
	scheduling.CodeTooLarge:      ivoa.MessageResourceLimit,
	scheduling.CodeNoWindow:      ivoa.MessageResourceLimit,
	scheduling.CodeFull:          ivoa.MessageResourceLimit,
	scheduling.CodeStartInterval: ivoa.MessageResourceLimit,
	scheduling.CodeHoldLimit:     ivoa.MessageResourceLimit,
	scheduling.CodeCost:          ivoa.MessageResourceLimit,
	scheduling.CodeMetric:        ivoa.MessageResourceLimit,
}

// refusal makes a message of a timeline's reason.
func (svc *Service) refusal(r scheduling.Refusal, now scheduling.Instant) ivoa.Message {
	pairs := []string{"site", string(svc.Name), "reason", string(r.Code)}
	for _, name := range slices.Sorted(maps.Keys(r.Reason.Values)) {
		value := r.Reason.Values[name]
		if name == "type" { // of a cost or a metric
			pairs = append(pairs, "urn", value)
			value = billing.MeasureName(svc.Costs(), value)
		}
		if r.Reason.Values["type"] == ivoa.CostCarbon {
			value = ivoa.GramsIn(value)
		}
		pairs = append(pairs, name, value)
	}
	return ivoa.NewMessage(now.Time(), ivoa.LevelError, refusalKinds[r.Code], "{site}: "+r.Reason.Template, pairs...)
}

// temporaryValue marks an objection to all jobs that ends when the site is well again.
const temporaryValue = "temporary"

// IsTemporary reports whether an error is a NO with such an objection.
func IsTemporary(err error) bool {
	no, is := errors.AsType[*problem.Problem](err)
	return is && no.Offers != nil && no.Offers.Meta != nil &&
		slices.ContainsFunc(no.Offers.Meta.Messages, func(m ivoa.Message) bool { return m.Values[temporaryValue] == "true" })
}
