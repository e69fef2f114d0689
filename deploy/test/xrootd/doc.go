// Package xrootd tests a node with Debian's XRootD: tokens, a redirector, broken connections, and
// reading in place.
package xrootd
