// Package kubernetes runs sessions as jobs of a Kubernetes cluster: the IVOA's executable kind
// docker-container. It is a batch.System; what is the same for all of these does package batch.
//
// A run is a Job with one pod and no second try. Data, volumes and outputs lie in a claim that
// this executor and the pods share: each volume of a session is a part of it, mounted at its
// path. Containers get what is booked and are confined as those of the Docker back end: no
// capabilities, the runtime's seccomp profile, no token of a service account.
//
// Kubernetes says in many places how a job is. status.go reads them while it waits and runs,
// end.go when it has ended. A program prints into files of the claim where it can (streams.go), and
// otherwise into the pod's log, which follow.go copies.
package kubernetes
