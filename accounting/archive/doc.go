// Package archive writes and checks the archive of a closed period: its attempts in a Parquet file, and a manifest
// with the sites' signatures.
//
// Sites agree on the records in the file, not on its bytes: each writes a file of its own, and two versions of a
// Parquet library would not write the same. Every other column follows from the record, and Verify checks that it
// does. Each site also signs the bytes of its own file, whose statistics other readers trust.
package archive

// The files of an archive's directory.
const (
	AttemptsFile = "attempts.parquet"
	ManifestFile = "manifest.json"
)
