// Package filestore has the places at a node where users' files lie by name. Sessions at every
// site read and write them.
//
// A Store is one such place, whatever it is made of: a Tree is directories on a disk. The
// store "home" is a tree for each user, and "proposal" one for each proposal. "trash" and
// "proposal-trash" have what has expired there, and "sessions" has the results of her sessions.
// The others are those that the site's configuration names.
package filestore
