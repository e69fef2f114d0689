package record

import (
	"fmt"
	"math"
	"slices"
	"time"

	"starling/accounting"
	"starling/cmd/starling/internal/cli"
	"starling/cmd/starling/internal/display"
)

// printService prints the sites' availability, waits, carbon and failures.
func printService(a *cli.App, sites []accounting.SiteReport) error {
	if slices.ContainsFunc(sites, func(s accounting.SiteReport) bool { return s.Service == nil }) {
		if slices.ContainsFunc(sites, func(s accounting.SiteReport) bool { return s.Attempts > 0 }) {
			cli.Say(a.Err, "waits, failures, availability and carbon are reported once the upgrade of the nodes is finalised")
		}
		return nil
	}
	tables := []*display.Table{serviceTable(sites)}
	if slices.ContainsFunc(sites, func(s accounting.SiteReport) bool { return len(s.Service.Failures) > 0 }) {
		tables = append(tables, failureTable(sites))
	}
	for _, t := range tables {
		cli.Say(a.Out, "")
		if err := a.WriteTable(t, ""); err != nil {
			return err
		}
	}
	if slices.ContainsFunc(sites, func(s accounting.SiteReport) bool { return s.Service.Attempts < s.Attempts }) {
		cli.Say(a.Err, "failures and carbon lack the attempts that an earlier release has archived")
	}
	return nil
}

func serviceTable(sites []accounting.SiteReport) *display.Table {
	columns := []display.Column{{Name: "site", Flexible: true}}
	for _, name := range []string{"available", "mean wait", "median", "95% within", "kWh", "kg CO2e"} {
		columns = append(columns, display.Column{Name: name, Right: true})
	}
	t := display.NewTable(columns...)
	wait := func(seconds float64) string { return display.Duration(time.Duration(seconds * float64(time.Second))) }
	for _, s := range sites {
		available, mean, median, p95 := "-", "-", "-", "-"
		if f := s.Service.Availability; f != nil {
			available = fmt.Sprintf("%.2f%%", math.Floor(*f*1e4+1e-6)/100) // a site that was down never has 100%
		}
		if w := s.Service.Waits; w != nil {
			mean, median, p95 = wait(w.MeanSeconds), wait(w.MedianSeconds), wait(w.P95Seconds)
		}
		known := func(name accounting.Figure, value float64) string {
			if slices.Contains(s.Service.Unknown, name) {
				return "unknown"
			}
			return figure(value)
		}
		t.Add(string(s.Site), available, mean, median, p95, known(accounting.FigureEnergy, s.Service.EnergyKWh), known(accounting.FigureCarbon, s.Service.CarbonKg))
	}
	return t
}

func failureTable(sites []accounting.SiteReport) *display.Table {
	t := display.NewTable(
		display.Column{Name: "site", Flexible: true}, display.Column{Name: "cause"},
		display.Column{Name: "failures", Right: true}, display.Column{Name: "of attempts", Right: true},
	)
	for _, s := range sites {
		for _, cause := range accounting.Causes() {
			if n := float64(s.Service.Failures[cause]); n > 0 {
				t.Add(string(s.Site), string(cause), figure(n), fmt.Sprintf("%.1f%%", 100*n/float64(s.Service.Attempts)))
			}
		}
	}
	return t
}
