// Package cache keeps the data that sessions of a site read, so that each file comes to the site
// once.
//
// Who asks for a file reads it while it still comes, and shares its transfer with all others who
// ask. The last byte is held back until size and checksums are as the request says, so that nobody
// takes a wrong file for a whole one. What is whole is on disk before it bears its name; anything
// else that a crash leaves is removed at the start. When space is short, what was read longest ago
// goes, and never what is being read.
//
// A file is kept once, and not once for each user: members of a project read the same large data.
// So whoever wants one that is here must be let in by its own server first, with her own token,
// which also says whether the file is still the same. That holds for an hour, as long as a token
// does. Requests that expect different contents of one URL, by size or checksum, have files of
// their own: nobody can spoil another's.
//
// Without a checksum, only the server knows whether a file is current. It is asked for each attempt,
// and a file for which it gives neither an ETag nor Last-Modified is fetched again.
package cache
