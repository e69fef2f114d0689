package sessions

import "starling/api/despatch"

// Printed returns the SHA-256 of the attempt's standard output, or "" if its executor has reported none.
func (r *Results) Printed() (string, error) {
	f, _, err := r.row(despatch.File{Role: despatch.RoleStdout})
	return f.SHA256, err
}

// ListsLinks reports whether Entries has all links. Only a manifest names them, and it expires with the files.
func (r *Results) ListsLinks() bool {
	return r.manifestFile != nil || r.results == nil || r.results.Totals.Entries == r.results.Totals.Files
}
