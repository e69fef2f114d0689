package guess

import "strings"

// CommandWords returns the words of the table, with the command lines that each leads to.
func CommandWords() map[string][]string {
	words := map[string][]string{}
	for _, row := range commandTable() {
		for word := range strings.FieldsSeq(row.taken + " " + row.asked) {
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

// JobFlags returns the names that the table has for the flags of a job.
func JobFlags() (names []string) {
	for _, row := range flagTable() {
		if row.meant[0].only == "job" {
			names = append(names, strings.Fields(row.taken+" "+row.asked)...)
		}
	}
	return names
}
