// Package wire defines the JSON documents of Starling's own API that the node and its clients share.
// It imports nothing of the node. The IVOA's documents are in api/ivoa, and the ledger's in accounting.
package wire
