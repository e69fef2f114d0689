package export

import (
	"bufio"
	"cmp"
	"fmt"
	"io"
	"net/url"

	"starling/accounting"
)

// APELOptions say what the record doesn't know.
type APELOptions struct {
	VO       string  // "": none
	SiteName string  // under which APEL knows the site; "": the node's name
	HEPScore float64 // HEPScore23 of a core; 0: unknown
}

// WriteAPEL writes a message of APEL summary records, version 0.2. It names no users.
func WriteAPEL(to io.Writer, months []accounting.MonthReport, o APELOptions) error {
	w := bufio.NewWriter(to)
	field := func(name string, value any) { fmt.Fprintf(w, "%s: %v\n", name, value) }
	whole := func(name string, seconds float64) { fmt.Fprintf(w, "%s: %.0f\n", name, seconds) }
	field("APEL-summary-job-message", "v0.2")
	for _, m := range months {
		if accounting.IsBroker(string(m.Site)) { // its own site accounts for it
			continue
		}
		month := m.FirstEnd.Time()
		field("Site", apelText(cmp.Or(o.SiteName, string(m.Site))))
		field("Month", int(month.Month()))
		field("Year", month.Year())
		group := ""
		if o.VO != "" {
			field("VO", apelText(o.VO))
			group = "/" + apelText(o.VO)
		}
		if m.Proposal != "" {
			group += "/" + apelText(string(m.Proposal))
		}
		if group != "" {
			field("VOGroup", group)
		}
		field("SubmitHost", "starling/"+apelText(string(m.Site))) // APEL replaces summaries of the same host
		field("InfrastructureType", "grid")
		if o.HEPScore > 0 {
			field("ServiceLevelType", "HEPscore23")
			field("ServiceLevel", decimal(o.HEPScore))
		} else { // what APEL itself records of jobs without a benchmark
			field("ServiceLevelType", "custom")
			field("ServiceLevel", 1)
		}
		field("NodeCount", 1)
		field("Processors", m.Cores)
		field("EarliestEndTime", m.FirstEnd.Time().Unix())
		field("LatestEndTime", m.LastEnd.Time().Unix())
		whole("WallDuration", m.CoreSeconds/float64(m.Cores)) // APEL multiplies it by Processors
		whole("CpuDuration", m.CPUSeconds)
		field("NumberOfJobs", m.Attempts)
		fmt.Fprintln(w, "%%")
	}
	return w.Flush()
}

// apelText escapes a name, so that it can end neither its line nor, by "%%", its record.
func apelText(name string) string { return url.PathEscape(name) }
