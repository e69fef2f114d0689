package api

import (
	"encoding/json/v2"
	"net/http"
	"net/url"

	"starling/api/internal/web"
)

const (
	// budgetHeader has one warning about an allocation of the caller's proposals.
	budgetHeader = "Starling-Budget-Warning"
	// budgetListHeader has all of them as a percent-encoded budgetWarnings. A browser joins the lines of budgetHeader by
	// commas, which the warnings have too.
	budgetListHeader = "Starling-Budget-Warnings"
	// maxBudgetWarnings keeps the headers within a proxy's buffer.
	maxBudgetWarnings = 4
)

type budgetWarnings struct {
	Warnings []string `json:"warnings"`
	More     bool     `json:"more,omitzero"`
}

func setBudgetWarnings(header http.Header, warnings []string) {
	if len(warnings) == 0 {
		return
	}
	list := budgetWarnings{Warnings: warnings}
	if len(warnings) > maxBudgetWarnings {
		list = budgetWarnings{Warnings: warnings[:maxBudgetWarnings-1], More: true}
	}
	for _, warning := range list.Warnings {
		header.Add(budgetHeader, warning)
	}
	if list.More {
		header.Add(budgetHeader, "more allocations are nearly used up, or end soon: see `starling budgets`")
	}
	if encoded, err := json.Marshal(list); err == nil {
		header.Set(budgetListHeader, url.PathEscape(string(encoded)))
	}
}

// warnOfBudgets adds the warnings to the answer to a submission, at the node that the user has asked. That node also
// mails them to her.
func (s *Server) warnOfBudgets(v *web.Context) {
	if v.Peer != "" || !v.Caller.Run.IsZero() || v.Caller.Proposal == "" && len(v.Caller.Proposals)+len(v.Caller.Managed) == 0 {
		return
	}
	switch v.Path() {
	case "/requests", "/direct", "/sessions/:uuid/rerun":
		setBudgetWarnings(v.Header(), s.Broker.BudgetWarnings(v.Request().Context(), v.Caller))
		s.Broker.NoteContact(v.Caller)
	case "/", "/sessions", "/budgets": // a manager may never submit
		s.Broker.NoteContact(v.Caller)
	}
}
