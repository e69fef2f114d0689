package offers

import (
	"maps"
	"slices"

	"starling/api/ivoa"
	"starling/node/billing"
	"starling/node/verdict"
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

// refusalCauses says whether a job can wait for what a timeline lacks.
var refusalCauses = map[scheduling.Code]verdict.Cause{
	scheduling.CodeInvalid:       verdict.Unfit,
	scheduling.CodeTooLarge:      verdict.Unfit,
	scheduling.CodeNoWindow:      verdict.Closed,
	scheduling.CodeFull:          verdict.Full,
	scheduling.CodeStartInterval: verdict.Full,
	scheduling.CodeHoldLimit:     verdict.Full,
	scheduling.CodeCost:          verdict.Unfit,
	scheduling.CodeMetric:        verdict.Unfit,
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
	template := "{site}: " + r.Reason.Template
	if r.Code == scheduling.CodeCost && r.Reason.Values["type"] == ivoa.CostMonetary {
		template += " (what --max-cost leaves)"
	}
	return ivoa.NewMessage(now.Time(), ivoa.LevelError, refusalKinds[r.Code], template, pairs...)
}
