package notify

import (
	"encoding/json/v2"
	"fmt"
	"strings"
	"time"

	"starling/federation/mail"
	"starling/node/site"
	"starling/node/store"
)

// payload is what a webhook gets. docs/use/notifications.md describes it.
type payload struct {
	ID       string            `json:"id"`
	Event    string            `json:"event"`
	Text     string            `json:"text"`
	Job      string            `json:"job"`
	Name     string            `json:"name,omitzero"`
	Site     string            `json:"site"`
	Time     string            `json:"time"`
	URL      string            `json:"url"`
	ExitCode *int              `json:"exitCode,omitzero"`
	Reason   string            `json:"reason,omitzero"`
	Runs     *store.RunsCounts `json:"runs,omitzero"`
	// Only for Teams.
	Type        string   `json:"type,omitzero"`
	Attachments []object `json:"attachments,omitzero"`
}

func webhookBody(n *store.Notification, base string) ([]byte, error) {
	line := headline(n)
	if n.Reason != "" {
		line += ": " + n.Reason
	}
	p := payload{
		ID: n.ID, Event: n.Event, Text: chatText(line), Job: n.Session.String(), Name: n.Name, Site: n.Site, Time: n.At.Time().UTC().Format(time.RFC3339),
		URL: base + site.SessionPath(n.Session), ExitCode: n.ExitCode, Reason: n.Reason, Runs: n.Runs,
	}
	if isWorkflow(n.To) {
		p.Type, p.Attachments = "message", []object{card(line)}
	}
	return json.Marshal(p)
}

// chatText keeps chat services from reading mentions and links into a line. They want &, < and > escaped. For
// @channel, [text](URL) and a bare URL they share no escape, so a zero-width space breaks those.
func chatText(line string) string {
	return strings.NewReplacer("&", "&amp;", "<", "&lt;", ">", "&gt;", "@", "@\u200b", "](", "]\u200b(", "://", ":\u200b//").Replace(line)
}

// shortID is how much of an id a headline shows; commands take it for the whole.
const shortID = len("01234567-89ab")

// headline says in one line what has happened.
func headline(n *store.Notification) string {
	subject, verb := n.Session.String()[:shortID], n.Event
	if n.Name != "" {
		subject = n.Name + " (" + subject + ")"
	}
	if verb == cancelled {
		verb = "was cancelled"
	}
	switch {
	case n.Runs == nil:
		return fmt.Sprintf("Job %s %s at %s", subject, verb, n.Site)
	case n.Event == started:
		return fmt.Sprintf("Array %s started: %d runs", subject, n.Runs.Total)
	}
	return fmt.Sprintf("Array %s %s: %d of %d runs completed", subject, verb, n.Runs.Completed, n.Runs.Total)
}

func mailOf(n *store.Notification, base string) mail.Message {
	switch n.Event {
	case store.HomeExpiring:
		return mailOfExpiry(n, base)
	case store.BudgetWarning:
		return mailOfBudget(n, base)
	}
	var b strings.Builder
	field := func(name string, value any) { fmt.Fprintf(&b, "%-10s %v\n", name, value) }
	fmt.Fprintf(&b, "%s.\n\n", headline(n))
	field("job", n.Session)
	field("time", n.At.Time().UTC().Format(time.DateTime)+" UTC")
	if n.ExitCode != nil {
		field("exit code", *n.ExitCode)
	}
	if n.Reason != "" {
		field("reason", n.Reason)
	}
	fmt.Fprintf(&b, "\nFor details, run\n\n    starling jobs %s --node %s\n\n", n.Session, base)
	b.WriteString("You are receiving this email because the job was submitted with --notify or --mail-type.\n")
	return mail.Message{ID: n.ID, To: n.To, Subject: "[Starling] " + headline(n), Body: b.String(), Date: n.At.Time().UTC()}
}

func mailOfExpiry(n *store.Notification, base string) mail.Message {
	var b strings.Builder
	for warning := range strings.SplitSeq(n.Reason, "\n") {
		fmt.Fprintf(&b, "Warning: %s.\n\n", warning)
	}
	b.WriteString("To keep a file or a directory, download or change any file in it, or name it in a job.\n")
	fmt.Fprintf(&b, "The node is %s. You receive this email once a week, because you have used that home.\n", base)
	subject := "[Starling] Unused files expire at " + n.Site
	return mail.Message{ID: n.ID, To: n.To, Subject: subject, Body: b.String(), Date: n.At.Time().UTC()}
}

func mailOfBudget(n *store.Notification, base string) mail.Message {
	var b strings.Builder
	for warning := range strings.SplitSeq(n.Reason, "\n") {
		fmt.Fprintf(&b, "Warning: %s.\n\n", warning)
	}
	fmt.Fprintf(&b, "For details, run\n\n    starling budgets --node %s\n\n", base)
	b.WriteString("You receive this email because you have used that node as a member or a manager of the proposal.\n")
	first, _, _ := strings.Cut(n.Reason, "\n")
	return mail.Message{ID: n.ID, To: n.To, Subject: "[Starling] " + first, Body: b.String(), Date: n.At.Time().UTC()}
}
