// Package web finds out how large files of web servers are, and which checksums they have. It asks
// for their headers, or for a single byte where a server gives none.
package web
