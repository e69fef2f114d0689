package daemon

import (
	"cmp"
	"encoding/json/v2"
	"errors"
	"fmt"
	"log/slog"
	"os"
	"time"

	"go.yaml.in/yaml/v3"

	"starling/api/despatch"
	"starling/api/ivoa"
	"starling/node/config"
	"starling/node/executor/batch"
	"starling/node/executor/kubernetes"
	"starling/node/executor/kubernetes/kube"
	"starling/node/executor/podagent"
	"starling/node/executor/slurm"
)

// onKubernetes runs sessions as jobs of a Kubernetes cluster.
var onKubernetes = batchSystem{
	open:      openKubernetes,
	directory: func(c config.Config) string { return c.Executor.Kubernetes.Directory },
	shares:    true,
	useShared: func(c *config.Config, _ string) bool { return podsShare(*c, os.Getuid()) },
}

// podsShare reports whether pods can work in the shared directory. They run as the executor's user, unless that is root:
// then they run as their images' users, whose files the directory's account couldn't be sure to read.
func podsShare(c config.Config, uid int) bool {
	return uid != 0 && c.Shared.Directory != "" && dataClaims(c)[c.Shared.Directory] != ""
}

func openKubernetes(c config.Config, area string, log *slog.Logger) (batch.Options, despatch.Registration, error) {
	k := c.Executor.Kubernetes
	var none despatch.Registration
	if k.Claim == "" || k.Directory == "" {
		return batch.Options{}, none, errors.New("set executor.kubernetes.claim and executor.kubernetes.directory: jobs work on a claim that this program mounts, too")
	}
	if area != "" {
		if err := os.MkdirAll(area, 0o700); err != nil { // its free space is measured
			return batch.Options{}, none, err
		}
	}
	access, err := kubernetesAccess(k)
	if err != nil {
		return batch.Options{}, none, err
	}
	pod, err := kubernetesPod(k.Pod)
	if err != nil {
		return batch.Options{}, none, fmt.Errorf("executor.kubernetes.pod: %w", err)
	}
	program, err := slurm.Install(k.Directory)
	if err == nil {
		err = podagent.CheckProgram(program)
	}
	if err != nil && k.Machines {
		return batch.Options{}, none, fmt.Errorf("executor.kubernetes.machines: %w", err)
	}
	if err != nil {
		log.Warn("jobs on Kubernetes get no shell, measured usage or separate standard error", "error", err)
		program = ""
	}
	system, err := kubernetes.New(kubernetes.Options{
		Program: program, Machines: k.Machines, Attempts: area,
		Access: access, Claim: k.Claim, DataClaims: dataClaims(c), Mounted: k.Directory, Queue: k.Queue, Capacity: despatch.Capacity(k.Capacity), Dedicated: k.Dedicated, Reachable: len(k.Networks) > 0,
		GPU: k.GPU, GPULabel: k.GPULabel, Pod: pod, Labels: k.Labels, Annotations: k.Annotations, Pulling: k.Pulling, Logger: log,
	})
	if err != nil {
		return batch.Options{}, none, err
	}
	timing := batch.Timing{
		Soon:   100 * time.Millisecond, // a watch knows the answer
		Survey: 5 * time.Minute,        // it lists all machines and pods
		Memory: system.Keep,
	}
	registration := despatch.Registration{
		Kinds:       []string{ivoa.KindDockerContainer, ivoa.KindTask, ivoa.KindSimpleData, despatch.KindDataToken, despatch.KindChecksums},
		Schemes:     []string{"http", "https", despatch.SchemeSent},
		Origins:     k.Networks,
		Checkpoints: true,

		MountsByName: area != "",
	}
	if k.Machines { // the survey counts them
		registration.Fabric, registration.Kinds = &despatch.Fabric{}, append(registration.Kinds, despatch.KindGangContainer)
	}
	return batch.Options{System: system, Retention: k.OutputRetention, Timing: timing}, registration, nil
}

// kubernetesAccess is how this program reaches the cluster.
func kubernetesAccess(k config.Kubernetes) (access kube.Access, err error) {
	if k.Kubeconfig != "" {
		access, err = kube.FromFile(k.Kubeconfig)
	} else {
		access, err = kube.InCluster()
	}
	if errors.Is(err, kube.ErrNotInCluster) {
		err = fmt.Errorf("%w: set executor.kubernetes.kubeconfig", err)
	}
	access.Namespace = cmp.Or(k.Namespace, access.Namespace)
	return access, err
}

// kubernetesPod reads what a site adds to pods.
func kubernetesPod(path string) (pod kube.TemplateSpec, err error) {
	if path == "" {
		return pod, nil
	}
	text, err := os.ReadFile(path)
	if err != nil {
		return pod, err
	}
	var members map[string]any
	if err := yaml.Unmarshal(text, &members); err != nil {
		return pod, fmt.Errorf("%s: %w", path, err)
	}
	if text, err = json.Marshal(members); err == nil {
		err = json.Unmarshal(text, &pod)
	}
	if err != nil {
		return pod, fmt.Errorf("%s: %w", path, err)
	}
	return pod, nil
}
