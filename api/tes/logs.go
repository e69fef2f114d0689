package tes

import (
	"io"
	"slices"
	"strconv"
	"strings"

	"starling/accounting"
	"starling/api/despatch"
	"starling/api/internal/web"
	"starling/api/ivoa"
	"starling/federation/identity"
	"starling/node/broker/offers"
	"starling/node/record"
)

const (
	// mostAttempts of a task are shown, the last.
	mostAttempts = 20
	// mostOutput is how many bytes of what a program has printed are shown, the last. All of it
	// is among the session's files.
	mostOutput = 16 << 10
)

// logs are what became of the attempts at a task, the first one first.
func (h *Handlers) logs(v *web.Context, session *ivoa.Session, program *ivoa.Task, shown view) ([]TaskLog, error) {
	attempts, _, err := h.Broker.History(v.Request().Context(), v.Caller, new(record.Look), accounting.HistoryFilter{Session: accounting.SessionID(session.UUID())}, "", mostAttempts)
	if err != nil {
		return nil, err
	}
	var logs []TaskLog
	for i, attempt := range attempts {
		log := logOf(attempt, shown)
		if i == 0 { // the last one, whose steps the session has
			log.Logs, log.Outputs = h.executors(v, session, shown), h.outputs(v, session, program)
			addTo(log.Metadata, "why", reasonOf(session))
		}
		logs = append(logs, log)
	}
	slices.Reverse(logs)
	if shown != full {
		return logs, nil
	}
	if len(logs) == 0 {
		logs = append(logs, TaskLog{Logs: []ExecutorLog{}, Outputs: []OutputFileLog{}})
	}
	last := &logs[len(logs)-1]
	messages := slices.Concat(program.Base().NeedMeta().Messages, session.Meta.Messages)
	if session.Phase == ivoa.SessionFailed {
		last.SystemLogs = causes(messages, last.SystemLogs)
		return logs, nil
	}
	for _, m := range messages {
		last.SystemLogs = append(last.SystemLogs, m.Text)
	}
	return logs, nil
}

// causes are the system logs of a failed task. Cromwell shows each line as a cause of the failure, so the final error
// comes first, and progress is left out.
func causes(messages []ivoa.Message, recorded []string) []string {
	texts := map[ivoa.Level][]string{}
	for _, m := range slices.Backward(messages) {
		texts[m.Level] = append(texts[m.Level], m.Text)
	}
	return slices.Concat(texts[ivoa.LevelError], recorded, texts[ivoa.LevelWarn])
}

// lastLog is what a session itself says of the last attempt at a task: in a list, the record
// isn't read for each.
func (h *Handlers) lastLog(v *web.Context, session *ivoa.Session) []TaskLog {
	if session.Started.IsZero() {
		return nil
	}
	return []TaskLog{{Logs: h.executors(v, session, basic), Outputs: []OutputFileLog{}, Start: session.Started.Time, End: session.Ended.Time}}
}

// logOf is what the record has of an attempt.
func logOf(a accounting.HistoryEntry, shown view) TaskLog {
	log := TaskLog{Logs: []ExecutorLog{}, Outputs: []OutputFileLog{}, Metadata: Texts{}, Start: a.Started.Time(), End: a.Ended.Time()}
	addTo(log.Metadata, "site", string(a.Node))
	addTo(log.Metadata, "executor", a.ExecutorName)
	addTo(log.Metadata, "attempt", strconv.Itoa(a.Attempt))
	var costs []string
	for _, c := range a.Billed() {
		costs = append(costs, string(c.Amount.Format(c.Unit))+" "+string(c.Unit))
	}
	if len(costs) == 0 && a.Phase.Terminal() {
		costs = []string{"0"}
	}
	addTo(log.Metadata, "cost", strings.Join(costs, ", "))
	if shown == full && a.Failure != nil && a.Failure.Message != "" {
		log.SystemLogs = append(log.SystemLogs, a.Failure.Message)
	}
	return log
}

func addTo(metadata Texts, name, text string) {
	if text != "" {
		metadata[name] = text
	}
}

// reasonOf says why a task runs where it does.
func reasonOf(session *ivoa.Session) string {
	for _, m := range session.Meta.Messages {
		if m.Kind == offers.MessagePlace {
			return m.Text
		}
	}
	return ""
}

// executors are the logs of a task's programs that have ended, in its last attempt.
func (h *Handlers) executors(v *web.Context, session *ivoa.Session, shown view) []ExecutorLog {
	logs := []ExecutorLog{}
	for _, step := range session.Steps {
		if step.Ended.IsZero() {
			continue
		}
		log := ExecutorLog{Start: step.Started.Time, End: step.Ended.Time, ExitCode: noExitCode}
		if step.ExitCode != nil {
			log.ExitCode = int(*step.ExitCode)
		}
		if shown == full {
			log.Stdout = h.printed(v, session, despatch.RoleStdout, step.Stdout)
			log.Stderr = h.printed(v, session, despatch.RoleStderr, step.Stderr)
		}
		logs = append(logs, log)
	}
	return logs
}

// noExitCode is that of a program that had none: it couldn't be started, or was lost.
const noExitCode = -1

// printed is the end of what a program has printed; "" where this node doesn't have it.
func (h *Handlers) printed(v *web.Context, session *ivoa.Session, role string, part *ivoa.FilePart) string {
	if part == nil || part.To <= part.From {
		return ""
	}
	id, err := identity.ParseUUID(session.UUID())
	if err != nil {
		return ""
	}
	file, _, err := h.Broker.OpenOutput(v.Request().Context(), v.Caller, id, role)
	if err != nil {
		return ""
	}
	defer file.Close()
	from := max(part.From, part.To-mostOutput)
	if _, err := file.Seek(from, io.SeekStart); err != nil {
		return ""
	}
	text, err := io.ReadAll(io.LimitReader(file, part.To-from))
	if err != nil {
		return ""
	}
	return string(text)
}
