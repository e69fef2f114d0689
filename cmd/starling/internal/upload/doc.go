// Package upload finds a job's local files and uploads them: those that its command names, directories, and the
// standard input.
package upload
