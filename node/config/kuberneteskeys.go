package config

import "time"

// Kubernetes is how the executor works that runs sessions as jobs of a Kubernetes cluster.
type Kubernetes struct {
	// The PersistentVolumeClaim in which the files of sessions lie. The pods of jobs mount it,
	// and so does this program.
	Claim string `key:"claim" example:"starling-sessions"`
	// Where this program has the claim. Nothing else may use it.
	Directory string `key:"directory" example:"/srv/sessions"`
	// The claims that hold shared.directory, storage elements and stores, which pods then use
	// in place. This program mounts each at that directory.
	DataClaims []DataClaim `key:"dataClaims"`
	// The namespace of the jobs. Default: that of the service account, or of the context.
	Namespace string `key:"namespace" example:"starling-jobs"`
	// A file of kubectl's configuration, for a program that doesn't run in the cluster. Its
	// current context is used. Default: the service account of this program's pod.
	Kubeconfig string `key:"kubeconfig" example:"/etc/starling/kubeconfig"`
	// The queue of Kueue in which jobs wait. Default: the cluster has none.
	Queue string `key:"queue" example:"astronomy"`
	// How much of the cluster sessions may have together. Cores and memory are needed where
	// the namespace has no quota of them and its service account can't list the nodes.
	Capacity Share `key:"capacity"`
	// Whether all of that is set aside for sessions. Offers then promise when they start.
	Dedicated bool `key:"dedicated"`
	// The networks in which pods have their addresses, if this node reaches them. Users then
	// reach the ports of containers, such as notebooks, through the node.
	Networks []string `key:"networks" example:"[10.42.0.0/16]"`
	// Whether sessions can have several machines. The cluster must enforce NetworkPolicies, and
	// let this program create and delete them.
	Machines bool `key:"machines"`
	// The resource that GPUs are.
	GPU string `key:"gpu"`
	// The label of nodes that names the model of their GPUs.
	GPULabel string `key:"gpuLabel"`
	// A YAML file with what else the pods' specification has here: nodeSelector, tolerations,
	// imagePullSecrets, priorityClassName, runtimeClassName and the like.
	Pod string `key:"pod" example:"/etc/starling/site/pod.yaml"`
	// Labels of jobs and their pods.
	Labels map[string]string `key:"labels" example:"{team: astronomy}"`
	// Annotations of jobs and their pods, such as the one that keeps a service mesh out.
	Annotations map[string]string `key:"annotations" example:"{linkerd.io/inject: disabled}"`
	// How long the cluster may try to pull an image before the session fails.
	Pulling time.Duration `key:"pulling" min:"10s" max:"24h"`
	// How long output files are kept after the end of their session.
	OutputRetention time.Duration `key:"outputRetention" min:"1m" max:"87600h"`
}

// DataClaim is a PersistentVolumeClaim with data that sessions read in place.
type DataClaim struct {
	// Its name.
	Claim string `key:"claim"`
	// The shared directory, or that of the storage element or store that it holds.
	Directory string `key:"directory"`
}
