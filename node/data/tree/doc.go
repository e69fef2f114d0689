// Package tree says what a directory is: a list of entries, each a file, a directory or a
// symbolic link, with its mode, time, size and checksum.
//
// Walk finds the entries of a directory on disk, and a Writer makes them there. In between they
// travel as a tar archive (Archive, Extract), or as a Manifest with a pack of their small files.
//
// Users' programs write the directories that this package reads. So it never follows a link below
// the directory that it was given, takes names of any bytes, and needs time in proportion to the
// number of entries, however deep they lie.
package tree
