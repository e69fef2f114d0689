package text

import (
	"testing"
	"unicode/utf8"

	"github.com/stretchr/testify/assert"
)

func TestLine(t *testing.T) {
	for text, want := range map[string]string{
		"a line\nand\tanother\r\n": "a line and another ",
		"\x1b[31mred\a":            "[31mred",
		"turned \u202eround":       "turned round",
		"not \xff text \ufffd":     "not  text ",
		"Größe 5 µs":               "Größe 5 µs",
		"":                         "",
	} {
		assert.Equal(t, want, Line(text, 100))
	}
	assert.Equal(t, "Gr", Line("Größe", 3), "no half of a letter")
}

func TestClipCutsNoCharacterInTwo(t *testing.T) {
	assert.Equal(t, "Größe", Clip("Größe", 7))
	assert.Equal(t, "Grö…", Clip("Größe", 4))
	assert.Equal(t, "Grö…", Clip("Größe", 5))
}

func FuzzLine(f *testing.F) {
	f.Add("a\x00b\u2028", 2)
	f.Fuzz(func(t *testing.T, text string, most int) {
		most = max(0, most%1000)
		line := Line(text, most)
		assert.LessOrEqual(t, len(line), most)
		assert.True(t, utf8.ValidString(line))
		assert.Equal(t, line, Line(line, most))
	})
}
