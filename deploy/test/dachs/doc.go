// Package dachs tests Starling against a real DaCHS, the server of many VO archives: a node reads
// products and cutouts from it. The stand-in linktest has to pass the same tests.
package dachs
