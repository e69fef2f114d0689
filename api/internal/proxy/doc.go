// Package proxy passes requests on to the nodes that own what they are about, on behalf
// of the caller, and checks and rewrites their answers.
//
// It also leads browsers and other clients to the programs that run in this node's sessions,
// notebooks for example. It issues the one-time links and cookies for them, and decides at
// which origin their pages are shown.
package proxy
