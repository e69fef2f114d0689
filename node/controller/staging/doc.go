// Package staging keeps the files that users send to their node, and brings them to where
// their sessions run: an executor reads them from its own node, which gets what it hasn't
// from the node that has it.
//
// A node lends a file to another one that has an accepted session of the file's owner, as
// the record says, which all of them have. So it needs nobody's token, hours or days after
// the session was accepted.
package staging
