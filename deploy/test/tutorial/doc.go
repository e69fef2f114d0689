// Package tutorial has no code. Its tests type the commands of docs/use/astronomer.md and docs/use/imaging.md at sites
// that have Debian's source-extractor, aoflagger and wsclean.
package tutorial
