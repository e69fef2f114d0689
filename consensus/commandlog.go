package consensus

import (
	"cmp"
	"context"
	"encoding/json/jsontext"
	"encoding/json/v2"
	"log/slog"
	"strings"

	"starling/consensus/statedb"
)

const (
	// loggedFields are the fields of commands that hold ids, amounts and states. Others may hold a user's secrets.
	loggedFields = "ref hold session sessions runOf run offerSet node to site keepers silent epoch attempt phase outcome cause exitCode " +
		"owner period number estimate charges draws least most credited"
	// maxLoggedValue bounds a field, in bytes: a list can be long, and a refused command can hold anything.
	maxLoggedValue = 400
)

// logCommands logs what became of each command of a transaction that has been committed. self is the sender of commands
// that name none.
func logCommands(log *slog.Logger, self string, commands []statedb.Command) {
	for _, c := range commands {
		var envelope struct {
			Type string                    `json:"type"`
			Body map[string]jsontext.Value `json:"body"`
		}
		_ = json.Unmarshal(c.Encoded, &envelope) // the reason of its refusal says what is wrong with it
		attributes := []slog.Attr{
			slog.Uint64("index", c.Index), slog.String("sender", cmp.Or(string(c.Sender), self)), slog.Uint64("sequence", uint64(c.Sequence)),
			slog.String("type", shorten(envelope.Type)), slog.String("result", resultOf(c)),
		}
		if c.Refusal != nil {
			attributes = append(attributes, slog.String("reason", c.Refusal.Error()))
		}
		for name := range strings.FieldsSeq(loggedFields) {
			if value, found := envelope.Body[name]; found {
				attributes = append(attributes, slog.String(name, shorten(strings.ReplaceAll(string(value), `"`, ""))))
			}
		}
		log.LogAttrs(context.Background(), slog.LevelDebug, "log command", attributes...)
	}
}

// logSkippedGroups logs the groups of a Raft entry of which no command was considered: after a gap, or from the wrong sender.
func logSkippedGroups(log *slog.Logger, entry uint64, answer any) {
	results, _ := answer.([]applyResult)
	for _, r := range results {
		if r.Err != nil {
			log.Debug("log commands skipped", "entry", entry, "reason", r.Err)
		}
	}
}

func resultOf(c statedb.Command) string {
	switch {
	case c.Refusal != nil:
		return "refused"
	case c.Result.Duplicate:
		return "duplicate"
	case c.Result.Late:
		return "late"
	}
	return "applied"
}

func shorten(value string) string {
	if len(value) > maxLoggedValue {
		return value[:maxLoggedValue] + "…"
	}
	return value
}
