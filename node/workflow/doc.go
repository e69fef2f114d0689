// Package workflow knows the engines that run workflows, which of them takes
// one, and the program that starts it.
//
// An engine is a description and no code, so that a site adds one in its executors' configuration. It
// runs as an ordinary program in a directory of the user's, and sends the steps of the
// workflow to the node's own TES, or runs them itself.
package workflow
