// Package tutorial has no code. Its test types the commands of docs/astronomer.md at three sites
// that have Debian's source-extractor.
package tutorial
