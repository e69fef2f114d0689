package grants

import (
	"fmt"
	"strings"

	"golang.org/x/text/currency"

	"starling/accounting"
	"starling/cmd/starling/internal/spreadsheet"
	"starling/federation/text"
)

var (
	// withUnit has a number, with a unit before or after it.
	withUnit = text.Pattern(`^([^-+0-9.,]*?)\s*([-+]?[0-9.,](?:[0-9.,'’\s\x{a0}\x{202f}]*[0-9.,])?(?:[eE][-+]?[0-9]+)?)[\s\x{a0}\x{202f}]*([^0-9]*)$`)
	// spaced has spaces or apostrophes between its thousands.
	spaced = text.Pattern(`^[0-9]{1,3}(?:['’ \x{a0}\x{202f}][0-9]{3})+(?:[.,][0-9]+)?$`)
	// withPoint and withComma are the numbers of the two styles. India groups by hundreds above a thousand.
	withPoint = text.Pattern(`^(?:[0-9]*|[1-9][0-9]{0,2}(?:,[0-9]{3})+|[1-9][0-9]?(?:,[0-9]{2})+,[0-9]{3})(?:\.[0-9]*)?$|^[0-9]+(?:\.[0-9]*)?[eE][-+]?[0-9]+$`)
	withComma = text.Pattern(`^(?:[0-9]*|[1-9][0-9]{0,2}(?:\.[0-9]{3})+)(?:,[0-9]*)?$|^[0-9]+(?:,[0-9]*)?[eE][-+]?[0-9]+$`)
)

// splitUnit takes a unit off a cell. What is no number comes back as it is.
func splitUnit(cell string) (number, unit string) {
	parts := withUnit().FindStringSubmatch(cell)
	if parts == nil || parts[1] != "" && parts[3] != "" {
		return cell, ""
	}
	number = strings.TrimPrefix(parts[2], "+")
	if spaced().MatchString(number) {
		number = strings.NewReplacer("'", "", "’", "", " ", "", "\u00a0", "", "\u202f", "").Replace(number)
	}
	return number, strings.TrimSpace(parts[1] + parts[3])
}

// shownNumber is a number in any of a spreadsheet's formats.
var shownNumber = text.Pattern(`[0-9][0-9.,/'’\s\x{a0}\x{202f}]*(?:[eE][-+]?[0-9]+)?`)

// unitOfFormat returns all that a workbook's cell shows beside its number. A sign that several currencies share, as $ or kr,
// stands for the expected unit if that is one of them.
func unitOfFormat(cell, expected string) string {
	if at := shownNumber().FindStringIndex(cell); at != nil {
		cell = cell[:at[0]] + " " + cell[at[1]:]
	}
	unit := strings.TrimFunc(cell, func(r rune) bool { return spreadsheet.IsInvisible(r) || strings.ContainsRune("+-.,()", r) })
	known, err := currency.ParseISO(expected)
	if err == nil && (unit == fmt.Sprint(currency.NarrowSymbol(known)) || unit == fmt.Sprint(currency.Symbol(known))) {
		return expected
	}
	return unit
}

// numberStyle says which decimal marks a table is seen to use.
type numberStyle struct{ point, comma, partedByCommas bool }

func (s sheet) numberStyle() (style numberStyle) {
	for _, l := range s.lines {
		for _, column := range s.amounts {
			if l.Numbers[column.index] != "" {
				continue
			}
			number, _ := splitUnit(l.At(column.index))
			fitsPoint, fitsComma := withPoint().MatchString(number), withComma().MatchString(number)
			style.point = style.point || fitsPoint && !fitsComma
			style.comma = style.comma || fitsComma && !fitsPoint
		}
	}
	style.partedByCommas = s.separator == ','
	return style
}

// read returns a number with a decimal point, and nothing between its thousands.
func (style numberStyle) read(number string) (string, error) {
	asPoint := strings.ReplaceAll(number, ",", "")
	asComma := strings.ReplaceAll(strings.ReplaceAll(number, ".", ""), ",", ".")
	fitsPoint, fitsComma := withPoint().MatchString(number), withComma().MatchString(number)
	plain := asPoint
	if style.partedByCommas && !style.comma && strings.Contains(number, ",") { // where the comma is the decimal mark, cells are seldom parted by it
		style.point = true
	}
	switch {
	case strings.HasPrefix(number, "-"):
		return "", fmt.Errorf("%.40q is negative, but the amounts of a table are totals", number)
	case !fitsPoint && !fitsComma:
		return "", fmt.Errorf("%.40q is not an amount, as 2000 or 12.5", number)
	case fitsPoint && fitsComma && asPoint != asComma && style.point == style.comma:
		return "", fmt.Errorf("%s could be %s or %s; write it without a mark between the thousands, or with two or four decimals", number, shortest(asPoint), shortest(asComma))
	case !fitsPoint || fitsComma && style.comma:
		plain = asComma
	}
	amount, err := accounting.ParseAmount(plain, "")
	if err != nil {
		return "", fmt.Errorf("%.40q is not an amount, as 2000 or 12.5", number)
	}
	return string(amount.Format("")), nil
}

// shortest removes the zeros that end a number's decimals.
func shortest(number string) string {
	if !strings.Contains(number, ".") {
		return number
	}
	return strings.TrimSuffix(strings.TrimRight(number, "0"), ".")
}
