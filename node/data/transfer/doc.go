// Package transfer moves files and trees over connections that break. Every transfer resumes where
// it broke, verifies what arrived, retries what may pass (Retry) and reports its progress.
//
// A Stager fetches users' URLs; where those may lead is package outbound's to say. An Upload sends
// a file to a node, and a Download fetches a tree from one. A file gets its name only when it is
// whole.
//
// A large body moves between a Transport and a distant Server in parts, over several connections. A Stager does the
// same with the ranges of other servers.
package transfer
