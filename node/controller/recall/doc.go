// Package recall has services of the site bring data that sessions need and nobody can fetch:
// they lie on tape, or in storage that tells no URLs.
//
// A service is asked when a session is accepted, or later if that is early enough, and then now and
// again how far it is. The session waits for as long as data move. What was asked for is written
// down with it, so that a restart asks for nothing twice; a service that was asked just before a
// crash is asked again, which it takes for the same. It is also asked again before the lifetime
// of the data ends (pin.go). When the session has ended, the service is told
// that its data aren't needed any longer, once no other session needs them.
package recall
