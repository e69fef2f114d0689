// Package catalogue finds out where data are that a request names, how large they are, and which
// checksums they have, from the services that know: Rucio, SRCNet's data management, DataLink, S3,
// VOSpace and web servers, each in a package of its own below this one.
//
// A [Finder] asks them for a user, all at once, and waits only briefly. A slow look-up goes on in the
// background, and the caller asks again until it has ended. Answers are kept for a while. When a
// service is down, its last answer is used and marked as old.
package catalogue
