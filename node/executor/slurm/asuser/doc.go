// Package asuser is what runs as a job's own user: it keeps her copy of an attempt's directory, and calls Slurm for her.
// The program starling-as-user serves it through sudo, so it is small, and imports little. No request has a path or a command.
//
// One process serves one login. Its standard input is a socket on which each message is a Request, with the descriptor
// of a connection for that request alone. So a long copy holds up no other request, and closing the connection cancels it.
// The connection carries what a verb sends, then a Reply, and then what the verb returns.
//
// Every verb can be repeated after a kill. Only Remove deletes a copy once it is complete.
//
// The user can change her copy, and this process too. Whoever reads a reply must not trust it.
package asuser
