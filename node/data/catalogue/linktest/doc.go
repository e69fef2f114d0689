// Package linktest is a small archive of the virtual observatory, for tests and for the demo: it has
// cubes in FITS, says where they are by DataLink, and cuts parts out of them by SODA.
package linktest
