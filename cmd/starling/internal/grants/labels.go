package grants

import (
	"errors"
	"slices"
	"strings"

	"starling/cmd/starling/internal/spreadsheet"
)

// labelColumns are the places of a title and an investigator; -1 where the table has none.
type labelColumns struct{ title, investigator int }

func (h header) labelColumns() labelColumns {
	find := func(names ...string) int {
		return slices.IndexFunc(h.names, func(name string) bool { return slices.Contains(names, lettersOf(name)) })
	}
	return labelColumns{find("title", "proposaltitle", "projecttitle"), find("pi", "piname", "investigator", "principalinvestigator")}
}

func (c labelColumns) exist() bool { return c.title >= 0 || c.investigator >= 0 }

var errNoLabels = errors.New(`it has no column "title", "PI" or "investigator" for --labels`)

// labelIn returns a cell as one line.
func labelIn(l spreadsheet.Line, index int) string {
	if index < 0 {
		return ""
	}
	return strings.Join(strings.Fields(l.At(index)), " ")
}

// noteOnIgnored names the columns that aren't read, or is "".
func (h header) noteOnIgnored(readsLabels bool) string {
	labels := h.labelColumns()
	ignored := slices.DeleteFunc(slices.Clone(h.ignored), func(name string) bool {
		index := slices.Index(h.names, name)
		return readsLabels && (index == labels.title || index == labels.investigator)
	})
	if len(ignored) == 0 {
		return ""
	}
	note := "these columns are ignored: " + strings.Join(ignored, ", ")
	if labels.exist() && !readsLabels {
		note += "; --labels records titles and investigators"
	}
	return note
}
