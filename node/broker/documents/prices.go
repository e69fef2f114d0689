package documents

import (
	"maps"
	"slices"
	"strconv"
	"strings"

	"starling/api/ivoa"
	"starling/node/store"
)

// A change or an extension gives work without a site another price, so that is worded only when it is shown.

// messagesOf returns a session's messages with its present price. Those of earlier releases have the first price.
func messagesOf(s *store.Session) []ivoa.Message {
	switch {
	case s.Array != nil:
		others := slices.DeleteFunc(slices.Clone(s.Messages), func(m ivoa.Message) bool { return m.Kind == store.MessageRepeats })
		return slices.Insert(others, 0, priceOfRuns(s))
	case s.Deferred != nil:
		messages := slices.Clone(s.Messages)
		for i, m := range messages {
			if m.Kind == store.MessageDeferred {
				messages[i] = withPrice(m, s)
			}
		}
		return messages
	}
	return s.Messages
}

const aboutPrice = ": about {price} {unit}"

func priceOfRuns(s *store.Session) ivoa.Message {
	a := s.Array
	template, pairs := "{runs} runs, each charged separately", []string{"runs", strconv.Itoa(a.Total)}
	costs := aboutPrice + " for one run, {total} {unit} for all"
	switch {
	case a.Unlisted:
		template, pairs, costs = "one run per file, once the jobs that it depends on have ended", nil, aboutPrice+" for one"
	case a.Kept > 0:
		template, pairs = "{runs} of {all} runs are repeated; the others have completed", append(pairs, "all", strconv.Itoa(a.Total+a.Kept))
	case a.Total == 1:
		template, pairs, costs = "one run, submitted when it can start", nil, aboutPrice+" at today's prices"
	}
	if all := store.Price(s.Costs); all.Type != "" {
		template += costs
		pairs = append(pairs, "price", roughly(all.Value/float64(max(1, a.Total))), "total", roughly(all.Value), "unit", all.Unit)
	}
	return ivoa.NewMessage(s.Created.Time(), ivoa.LevelInfo, store.MessageRepeats, template, pairs...)
}

// withPrice ends the message about a deferred job with its price.
func withPrice(m ivoa.Message, s *store.Session) ivoa.Message {
	template, _, _ := strings.Cut(m.Template, aboutPrice)
	var pairs []string
	for _, name := range slices.Sorted(maps.Keys(m.Values)) {
		if name != "price" && name != "unit" {
			pairs = append(pairs, name, m.Values[name])
		}
	}
	if price := store.Price(s.Costs); price.Type != "" {
		template, pairs = template+aboutPrice, append(pairs, "price", roughly(price.Value), "unit", price.Unit)
		if store.KeptTariff(s) == "" {
			template += " at today's prices"
		}
	}
	return ivoa.NewMessage(m.Time.Time, m.Level, m.Kind, template, pairs...)
}

// roughly writes a price with three significant digits, and no exponent.
func roughly(price float64) string {
	rounded, _ := strconv.ParseFloat(strconv.FormatFloat(price, 'g', 3, 64), 64)
	return strconv.FormatFloat(rounded, 'f', -1, 64)
}
