// Package simulation tests every feature with every fault. Whole nodes run in one process, in the virtual time of
// testing/synctest, on a network in memory. Users type real command lines, and executors stage real files; only the
// programs are simulated. DESIGN.md says how to read a failure and how to add a feature.
package simulation
