// Package kube is a small client of Kubernetes' API: the objects that sessions need, with those
// members that matter, requests, and collections that a watch keeps up to date.
//
// client-go reads the kubeconfig and logs in. Its typed clients and informers aren't used: they know
// every kind there is, and would add 30 MB to the program and 25 ms to the start of every command.
// The tests, and the stand-in for a cluster, use Kubernetes' own types.
package kube
