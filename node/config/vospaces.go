package config

import "strings"

// VOSpace is the URL of a VOSpace, by the authority of its nodes; "": the site doesn't know it. Older
// identifiers have a ! in the place of the ~.
func (r Results) VOSpace(authority string) string {
	for known, at := range r.VOSpaces {
		if strings.EqualFold(strings.ReplaceAll(known, "!", "~"), strings.ReplaceAll(authority, "!", "~")) {
			return strings.TrimRight(at, "/")
		}
	}
	return ""
}
