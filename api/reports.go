package api

import (
	"cmp"
	"errors"
	"fmt"
	"net/http"
	"strconv"
	"strings"

	"starling/accounting"
	"starling/accounting/export"
	"starling/api/internal/web"
)

// Report answers GET /reports: what was pledged, delivered and used in a period.
func (s *recordHandlers) Report(v *web.Context) error {
	form, err := v.Prefers(web.JsonType, web.CsvType)
	if err != nil {
		return err
	}
	q := v.Query("period", "site", "by", "proposal", "reference", web.Consistency)
	filter, look := reportFilter(v, q), q.Look()
	filter.By, filter.Reference = accounting.Breakdown(strings.ToLower(q.Text("by"))), positive(q, "reference")
	switch filter.By {
	case "", accounting.BySite, accounting.ByProposal, accounting.ByUser:
	default:
		q.Wrong("by", "a report is by site, proposal or user")
	}
	filter.Proposal = accounting.OwnerID(q.Text("proposal"))
	if filter.Proposal != "" && filter.By != accounting.ByProposal {
		q.Wrong("proposal", "it needs by=proposal")
	}
	if q.Err != nil {
		return q.Err
	}
	report, err := s.Broker.UsageReport(v.Request().Context(), v.Caller, look, filter)
	if err != nil {
		return err
	}
	v.TellLook(look)
	if form == web.JsonType {
		return v.AnswerJSON(http.StatusOK, report)
	}
	buffer := s.Buffers.Lend()
	defer s.Buffers.GiveBack(buffer)
	if err := export.WriteReportCSV(buffer, report); err != nil {
		return fmt.Errorf("write a report: %w", err)
	}
	return v.Send(http.StatusOK, web.CsvType+"; charset=utf-8", buffer.Bytes())
}

// APELSummaries answers GET /reports/apel.
func (s *recordHandlers) APELSummaries(v *web.Context) error {
	q := v.Query("period", "site", "vo", "siteName", "hepscore", web.Consistency)
	filter, look := reportFilter(v, q), q.Look()
	options := export.APELOptions{VO: q.Text("vo"), SiteName: q.Text("siteName"), HEPScore: positive(q, "hepscore")}
	if filter.By = accounting.ByMonth; filter.Site == "" && (options.SiteName != "" || options.HEPScore > 0) {
		q.Wrong("site", "a site name and a HEPScore belong to one site: say which")
	}
	if q.Err != nil {
		return q.Err
	}
	report, err := s.Broker.UsageReport(v.Request().Context(), v.Caller, look, filter)
	if err != nil {
		return err
	}
	v.TellLook(look)
	buffer := s.Buffers.Lend()
	defer s.Buffers.GiveBack(buffer)
	if err := export.WriteAPEL(buffer, report.Months, options); err != nil {
		return fmt.Errorf("write APEL summaries: %w", err)
	}
	return v.Send(http.StatusOK, web.PlainText, buffer.Bytes())
}

// Pledge answers POST /pledges. It may be repeated.
func (s *recordHandlers) Pledge(v *web.Context) error {
	var order accounting.Pledge
	if _, err := readOrder(v, &order); err != nil {
		return err
	}
	if order.Speed != 0 {
		return web.Invalid("/speed", "the speed comes from the node's configuration (site.computePerformance)")
	}
	order.Period = calendarPeriod(v, string(order.Period))
	pledge, err := s.Broker.Pledge(v.Request().Context(), v.Caller, order)
	if err != nil {
		return err
	}
	return v.AnswerJSON(http.StatusOK, pledge)
}

func reportFilter(v *web.Context, q *web.Query) accounting.ReportFilter {
	filter := accounting.ReportFilter{Period: calendarPeriod(v, q.Text("period")), Site: accounting.NodeName(strings.ToLower(q.Text("site")))}
	_, _, err := filter.Period.ReportDates()
	if refusal, is := errors.AsType[*accounting.Refusal](err); is {
		q.Wrong("period", "the period "+refusal.Reason)
	}
	return filter
}

// calendarPeriod is the current semester if none is named.
func calendarPeriod(v *web.Context, name string) accounting.Period {
	return cmp.Or(accounting.Period(strings.ToUpper(name)), accounting.PeriodAt(v.Began))
}

// positive reads a speed; 0 if it is absent.
func positive(q *web.Query, name string) float64 {
	text := q.Text(name)
	if text == "" {
		return 0
	}
	n, err := strconv.ParseFloat(text, 64)
	if err != nil || !(n >= 0.001 && n <= 1e6) {
		q.Wrong(name, name+" must be a number from 0.001 to 1000000")
	}
	return n
}
