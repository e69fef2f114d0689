package cli

import (
	"bytes"
	"encoding/json"
	"fmt"
	"io"
	"os"
	"slices"
	"strings"
	"unicode"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"
	yaml "sigs.k8s.io/yaml"

	"starling/api/ivoa"
	"starling/cmd/starling/internal/display"
)

// The forms in which programs get answers.
const (
	JSON = "json"
	YAML = "yaml"
	// Of commands that have them as annotations:
	CSV   = "csv"
	Lines = "jsonl"
	APEL  = "apel"
)

// checkFormat refuses forms that the command doesn't have.
func (a *App) checkFormat(cmd *cobra.Command) error {
	forms := []string{"table", JSON, YAML}
	for _, form := range []string{CSV, Lines, APEL} {
		if _, has := cmd.Annotations[form]; has {
			forms = append(forms, form)
		}
	}
	a.Output = strings.ToLower(a.Output)
	if a.Output != "" && !slices.Contains(forms, a.Output) {
		last := len(forms) - 1
		return Usage("--format: %q is not %s or %s", a.Output, strings.Join(forms[:last], ", "), forms[last])
	}
	if a.Output == "table" {
		a.Output = ""
	}
	return nil
}

// MediaType is that of an export in the form that was asked for.
func MediaType(form string) string {
	if form == CSV {
		return "text/csv"
	}
	return "application/x-ndjson"
}

// ForPrograms reports whether the answer itself is wanted, rather than a table.
func (a *App) ForPrograms() bool { return a.Output != "" }

// WriteIVOA writes a document of ExecutionBroker in the form that was asked for.
func (a *App) WriteIVOA(document any) error {
	media := ivoa.JSON
	if a.Output == YAML {
		media = ivoa.YAML
	}
	body, err := ivoa.Encode(media, document)
	if err != nil {
		return err
	}
	if media == ivoa.YAML {
		_, err := a.Out.Write(body)
		return err
	}
	return a.writeIndented(body)
}

// WriteDocument writes any other document.
func (a *App) WriteDocument(document any) error {
	body, err := json.Marshal(document)
	if err != nil {
		return err
	}
	if a.Output == YAML {
		if body, err = yaml.JSONToYAML(body); err != nil {
			return err
		}
		_, err = a.Out.Write(body)
		return err
	}
	return a.writeIndented(body)
}

func (a *App) writeIndented(body []byte) error {
	var b bytes.Buffer
	if err := json.Indent(&b, body, "", "  "); err != nil {
		return err
	}
	_, err := io.WriteString(a.Out, escapeControls(b.String())+"\n")
	return err
}

// escapeControls escapes the characters that JSON allows in strings and that a terminal obeys.
// The document's values stay the same.
func escapeControls(document string) string {
	var b strings.Builder
	for _, r := range document {
		if r >= 0x7f && (unicode.IsControl(r) || unicode.Is(unicode.Bidi_Control, r)) {
			fmt.Fprintf(&b, `\u%04x`, r)
			continue
		}
		b.WriteRune(r)
	}
	return b.String()
}

// WriteTable writes a table for people, or says that there is nothing.
func (a *App) WriteTable(t *display.Table, nothing string) error {
	if t.Len() == 0 {
		_, err := fmt.Fprintln(a.Err, nothing)
		return err
	}
	t.Coloured = a.coloured(a.OutWidth)
	return t.Write(a.Out, a.OutWidth)
}

// Nothing says that a list is empty: as it is said where all of it was asked for,
// or that nothing is as the flags want it.
func Nothing(cmd *cobra.Command, all string) string {
	picked := false
	cmd.Flags().Visit(func(f *pflag.Flag) {
		picked = picked || cmd.InheritedFlags().Lookup(f.Name) == nil && f.Name != "limit" && f.Name != "all-pages"
	})
	if picked {
		return "nothing found"
	}
	return all
}

// More says that a list goes on.
func (a *App) More(next string) {
	if next != "" {
		fmt.Fprintln(a.Err, "there are more entries: use --all-pages to show them all")
	}
}

// coloured reports whether there are colours on a terminal; one without a width is none.
func (a *App) coloured(width int) bool {
	return width > 0 && a.Getenv("NO_COLOR") == "" && a.Getenv("TERM") != "dumb"
}

// Paint colours what is written to Err, where there are colours.
func (a *App) Paint(colour func(string) string, text string) string {
	if !a.coloured(a.ErrWidth) {
		return text
	}
	return colour(text)
}

// Say writes lines for people, and breaks them between words on a terminal. Whatever is in
// them, it moves no cursor and changes no colours.
func Say(w io.Writer, format string, args ...any) {
	width := 0
	if file, is := w.(*os.File); is {
		width = widthOf(file)
	}
	for line := range strings.SplitSeq(fmt.Sprintf(format, args...), "\n") {
		for _, part := range display.FoldText(strings.TrimRight(display.Clean(line), " "), width) {
			fmt.Fprintln(w, part)
		}
	}
}

// Label writes a value with its name, wrapped beneath itself; empty ones are
// left out.
func Label(w io.Writer, screen, indent int, name, text string) {
	if text == "" {
		return
	}
	for _, line := range display.Wrap(display.Clean(text), max(0, screen-indent)) {
		Say(w, "%-*s%s", indent, name, line)
		name = ""
	}
}
