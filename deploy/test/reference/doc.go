// Package reference holds no code, only the tests on the reference federation: three sites as they are installed.
//
// `starling init` and `starling invite` make the sites. They speak TLS, and their issuer's tokens last a minute. Each has
// a separate executor, for Slurm, processes or Docker. Nodes and executors run as two users, neither of them root.
// The site for processes is behind nginx, which its executor and the users who ask it pass through.
// Astronomers use `starling login`, and ask another node than the one that runs their jobs.
//
// federation_test.go is the fixture, and table_test.go runs the rows of rows_test.go side by side at each site. A feature
// that users can combine with others gets a row. pages_test.go types the examples of the manual. With the tag long,
// loginrows_test.go runs the rows at a site whose jobs run under their users' logins.
package reference
