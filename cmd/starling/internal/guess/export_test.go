package guess

import "strings"

// CommandWords returns the words of the table, with the command lines that each leads to.
func CommandWords() map[string][]string {
	words := map[string][]string{}
	for _, row := range commandTable() {
		for word := range strings.FieldsSeq(row.typed) {
			for _, c := range row.meant {
				words[word] = append(words[word], c.words)
			}
		}
	}
	return words
}

// FlagNames returns the flags that the table leads to.
func FlagNames() (names []string) {
	for _, row := range flagTable() {
		for _, f := range row.meant {
			names = append(names, f.name())
		}
	}
	return names
}
