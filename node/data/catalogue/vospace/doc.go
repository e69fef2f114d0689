// Package vospace negotiates with a VOSpace, the IVOA's interface to storage (version 2.1), where a
// file can be put, and makes the directories that it needs there. Whoever has the file then sends
// it by HTTP to the URL that the service has named. Its Catalogue finds the files of a node: a file, or a
// container with all that is below it.
//
// Package vospacetest has such a service for tests.
package vospace
