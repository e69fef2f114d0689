package api

import "starling/api/internal/web"

// budgetHeader has one warning about an allocation of the caller's proposals.
const budgetHeader = "Starling-Budget-Warning"

// warnOfBudgets adds the warnings to the answer to a submission, at the node that the user has asked. That node also
// mails them to her.
func (s *Server) warnOfBudgets(v *web.Context) {
	if v.Peer != "" || !v.Caller.Run.IsZero() || v.Caller.Proposal == "" && len(v.Caller.Proposals)+len(v.Caller.Managed) == 0 {
		return
	}
	switch v.Path() {
	case "/requests", "/direct", "/sessions/:uuid/rerun":
		for _, warning := range s.Broker.BudgetWarnings(v.Request().Context(), v.Caller) {
			v.Header().Add(budgetHeader, warning)
		}
		s.Broker.NoteContact(v.Caller)
	case "/", "/sessions", "/budgets": // a manager may never submit
		s.Broker.NoteContact(v.Caller)
	}
}
