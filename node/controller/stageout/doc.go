// Package stageout sends what sessions have written to where their requests want it: to URLs
// that take a PUT, to stores of any node, buckets, VOSpaces and Rucio.
//
// Results are a tree. A plan (plan.go, match.go) says which entries go where. Stores get them in
// batches, as tar archives (batch.go, stores.go), and Rucio registers them in batches (rucio.go). Every
// other target gets one request for each file or empty directory (sender.go). What a target can't hold is named, and fails the session.
//
// A session whose programs have ended well stays RELEASING until all of its results have
// arrived; so does a task of TES that has failed. Whoever sends a file again, after a crash or a lost answer, sends the same to the
// same place. So nothing is remembered but how many files were tried, and which were refused:
// those are sent again when their user says so, also when the session has ended.
package stageout
