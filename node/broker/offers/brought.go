package offers

import (
	"strings"
	"time"

	"starling/api/ivoa"
	"starling/federation/text"
	"starling/node/broker/request"
	"starling/node/credentials"
	"starling/node/store"
	"starling/scheduling"
)

// Data that a service of the site has to bring first are there when a session begins (package
// bringing).

// ServicesOf are the tokens for the services that are to bring data.
func ServicesOf(svc *Service, staging []store.Staging) []credentials.Need {
	var services []string
	for _, s := range staging {
		if by, found := svc.Catalogues.BringerCalled(s.By); found && s.BringTo != "" {
			services = request.AddOnce(services, by.URL)
		}
	}
	return svc.Credentials.ServiceNeeds(services)
}

// bringFirst lets a session begin when its data can be here; with a reason, where that is later than
// its user wants.
func (q *Inquiry) bringFirst(demand *scheduling.Demand, now scheduling.Instant) (late []ivoa.Message) {
	if q.Bringing == 0 {
		return nil
	}
	earliest := now.Add(q.Bringing + demand.Preparing)
	if latest := demand.Start.Latest; latest != 0 && latest < earliest {
		return append(q.bringMessages(now), ivoa.NewMessage(now.Time(), ivoa.LevelError, MessageBringing,
			"{site}: the job can't start before {earliest}, but must start by {latest}", "site", string(q.svc.Name),
			"earliest", ivoa.FormatInstant(earliest.Time()), "latest", ivoa.FormatInstant(latest.Time())))
	}
	demand.Start.Earliest = max(demand.Start.Earliest, earliest)
	return nil
}

// MessageBringing says that data are brought to a site before a session begins there.
const MessageBringing = "urn:starling:message:bringing"

// bringMessages say which data have to be brought first, and how long that takes.
func (q *Inquiry) bringMessages(now scheduling.Instant) []ivoa.Message {
	if q.Bringing == 0 {
		return nil
	}
	template := "{site}: data will be staged to {element} first, which takes about {time}"
	if q.FromTape {
		template = "{site}: data will be recalled from tape to {element} first, which takes about {time}"
	}
	var elements []string
	for _, s := range q.Staging {
		if s.BringTo != "" {
			elements = request.AddOnce(elements, s.BringTo)
		}
	}
	return []ivoa.Message{ivoa.NewMessage(now.Time(), ivoa.LevelInfo, MessageBringing, template,
		"site", string(q.svc.Name), "element", strings.Join(elements, " and "), "time", text.Duration(q.Bringing.Duration().Round(time.Second)))}
}
