package display

import (
	"bufio"
	"bytes"
	"cmp"
	"io"
	"slices"
	"strings"
	"unicode/utf8"
)

// Column is one column of a table.
type Column struct {
	Name string
	// Right aligns it to the right, as numbers are.
	Right bool
	// Flexible is cut where the table is wider than the screen.
	Flexible bool
	// Fallback is left out where it would be cut too short to read. Its cells then fill the empty
	// ones of the column before it.
	Fallback bool
	// Optional is left out where no row has anything in it.
	Optional bool
	// Dispensable is left out where the table doesn't fit otherwise.
	Dispensable bool
	// Terminal is shown only at a terminal, and Pipe only elsewhere: scripts count the columns that they know.
	Terminal, Pipe bool
	// Short shortens its cells, which it gets all together.
	Short func([]string) []string
	// Paint colours a cell where there are colours.
	Paint func(string) string
}

// Table gathers rows, and writes them once all widths are known.
type Table struct {
	// Coloured says that there are colours.
	Coloured bool

	columns []Column
	rows    []row
	free    []string // cells of rows to come
}

type row struct {
	cells []string
	below []string // text that follows the row
}

// NewTable returns a table without rows.
func NewTable(columns ...Column) *Table { return &Table{columns: columns} }

// Add adds a row with a cell for each column. Cells are cleaned: what they hold
// may come from anybody.
func (t *Table) Add(cells ...string) {
	if len(t.free) == 0 {
		const rows = 100 // at a time
		t.free = make([]string, rows*len(t.columns))
	}
	clean := t.free[:len(t.columns):len(t.columns)]
	t.free = t.free[len(t.columns):]
	for i := range clean {
		if i < len(cells) {
			clean[i] = Clean(cells[i])
		}
	}
	t.rows = append(t.rows, row{cells: clean})
}

// Below adds text of its own beneath the last row, indented; it is wrapped.
func (t *Table) Below(text string) {
	last := &t.rows[len(t.rows)-1]
	last.below = append(last.below, Clean(text))
}

// Len is the number of rows.
func (t *Table) Len() int { return len(t.rows) }

const (
	gap    = 2 // spaces between columns
	indent = 3 // spaces before text beneath a row
	// narrowest is how narrow a flexible column becomes at most, in characters.
	narrowest = 6
	// readable is how many characters of a fallback column are worth showing.
	readable = 12
)

// Write writes the table, no line wider than width characters; 0 means as wide
// as it likes.
func (t *Table) Write(w io.Writer, width int) error {
	t.shorten()
	names := t.names()
	shown, widths := t.layout(names, width)
	if t.mergeFallbacks(widths) {
		shown, widths = t.layout(names, width)
	}
	if width > 0 && t.dropDispensable(shown, widths, width) {
		shown, widths = t.layout(names, width)
	}
	out := bufio.NewWriterSize(w, 64<<10)
	line := t.line(nil, names, shown, widths, false)
	for _, r := range t.rows {
		out.Write(line)
		line = t.line(line[:0], r.cells, shown, widths, t.Coloured)
		for _, text := range r.below {
			for _, part := range Wrap(text, max(0, width-indent)) {
				line = append(append(appendSpaces(line, indent), part...), '\n')
			}
		}
	}
	out.Write(line)
	return out.Flush() // which tells of what has failed before
}

func (t *Table) shorten() {
	for i, c := range t.columns {
		if c.Short == nil {
			continue
		}
		cells := make([]string, len(t.rows))
		for n, r := range t.rows {
			cells[n] = r.cells[i]
		}
		for n, short := range c.Short(cells) {
			t.rows[n].cells[i] = short
		}
	}
}

// names are those of the columns. A zone that all times of a column have stands there once.
func (t *Table) names() []string {
	const zone = " UTC"
	names := make([]string, len(t.columns))
	for i, c := range t.columns {
		names[i] = strings.ToUpper(c.Name)
		empty, other := 0, 0
		for _, r := range t.rows {
			if r.cells[i] == "" {
				empty++
			} else if !strings.HasSuffix(r.cells[i], zone) {
				other++
			}
		}
		if other > 0 || empty == len(t.rows) {
			continue
		}
		names[i] += " (UTC)"
		for _, r := range t.rows {
			r.cells[i] = strings.TrimSuffix(r.cells[i], zone)
		}
	}
	return names
}

// layout chooses the columns to show, and how wide each is.
func (t *Table) layout(names []string, width int) (shown []int, widths []int) {
	widths = make([]int, len(t.columns))
	total := -gap
	for i, c := range t.columns {
		content := 0
		for _, r := range t.rows {
			content = max(content, utf8.RuneCountInString(r.cells[i]))
		}
		if (c.Optional || c.Fallback) && content == 0 || c.Terminal && width <= 0 || c.Pipe && width > 0 {
			continue
		}
		widths[i] = max(content, utf8.RuneCountInString(names[i]))
		shown = append(shown, i)
		total += widths[i] + gap
	}
	if width <= 0 || total <= width {
		return shown, widths
	}
	for ; total > width; total-- {
		widest := -1
		for _, i := range shown {
			if t.columns[i].Flexible && widths[i] > narrowest && (widest < 0 || widths[i] > widths[widest]) {
				widest = i
			}
		}
		if widest < 0 {
			break
		}
		widths[widest]--
	}
	return shown, widths
}

// mergeFallbacks empties the fallback columns that these widths cut too short, and reports whether there were any.
func (t *Table) mergeFallbacks(widths []int) (merged bool) {
	for i, c := range t.columns {
		if !c.Fallback || !t.isUnreadable(i, widths[i]) {
			continue
		}
		for _, r := range t.rows {
			r.cells[i-1], r.cells[i] = cmp.Or(r.cells[i-1], r.cells[i]), ""
		}
		merged = true
	}
	return merged
}

func (t *Table) isUnreadable(column, width int) bool {
	return width < readable && slices.ContainsFunc(t.rows, func(r row) bool { return utf8.RuneCountInString(r.cells[column]) > width })
}

// dropDispensable hides those columns if a layout is wider than the screen, or cuts another column too short.
func (t *Table) dropDispensable(shown, widths []int, screen int) (isNarrow bool) {
	total := -gap
	for _, i := range shown {
		total += widths[i] + gap
		isNarrow = isNarrow || total > screen || t.isUnreadable(i, widths[i])
	}
	for i, c := range t.columns {
		t.columns[i].Pipe = c.Pipe || c.Dispensable && isNarrow
	}
	return isNarrow
}

// line appends a line of the table.
func (t *Table) line(b []byte, cells []string, shown, widths []int, coloured bool) []byte {
	start := len(b)
	for n, i := range shown {
		if n > 0 {
			b = appendSpaces(b, gap)
		}
		cell := Cut(cells[i], widths[i])
		pad := widths[i] - utf8.RuneCountInString(cell)
		if coloured && t.columns[i].Paint != nil {
			cell = t.columns[i].Paint(cell)
		}
		if t.columns[i].Right {
			b = append(appendSpaces(b, pad), cell...)
		} else {
			b = appendSpaces(append(b, cell...), pad)
		}
	}
	return append(b[:start+len(bytes.TrimRight(b[start:], " "))], '\n')
}

func appendSpaces(b []byte, n int) []byte {
	for range n {
		b = append(b, ' ')
	}
	return b
}
