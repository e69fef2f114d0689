// Package containers tests Starling as it is deployed: five sites in Docker, each with a node,
// an executor and a network of its own, with TLS and tokens (deploy/cluster). It holds what
// only containers can show; what a session or a federation promises is held by cheaper tests,
// and by deploy/test/faults while containers are killed.
//
// The tests have the build tag docker, and one cluster serves them all. `make test-docker` runs
// them; where there is no engine they fail and say so.
package containers
