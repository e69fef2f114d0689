package kube

import (
	"time"
)

// Pod is a container, or several, on a node.
type Pod struct {
	Object
	Spec   PodSpec   `json:"spec,omitzero"`
	Status PodStatus `json:"status,omitzero"`
}

// PodSpec says what a pod is made of.
type PodSpec struct {
	Node            string            `json:"nodeName,omitempty"` // where it is
	Containers      []Container       `json:"containers,omitempty"`
	Volumes         []Volume          `json:"volumes,omitempty"`
	Restart         string            `json:"restartPolicy,omitempty"`
	GraceSeconds    int64             `json:"terminationGracePeriodSeconds,omitzero"`
	DeadlineSeconds int64             `json:"activeDeadlineSeconds,omitzero"`
	NodeSelector    map[string]string `json:"nodeSelector,omitempty"`
	Affinity        *Affinity         `json:"affinity,omitempty"`
	Security        *PodSecurity      `json:"securityContext,omitempty"`
	Token           *bool             `json:"automountServiceAccountToken,omitempty"`
	ServiceLinks    *bool             `json:"enableServiceLinks,omitempty"`
}

// Container is what runs in a pod.
type Container struct {
	Name       string             `json:"name"`
	Image      string             `json:"image,omitempty"`
	Pull       string             `json:"imagePullPolicy,omitempty"`
	Command    []string           `json:"command,omitempty"` // instead of the image's entrypoint
	Args       []string           `json:"args,omitempty"`    // instead of the image's command
	WorkingDir string             `json:"workingDir,omitempty"`
	Env        []Variable         `json:"env,omitempty"`
	Resources  Requirements       `json:"resources,omitzero"`
	Mounts     []Mount            `json:"volumeMounts,omitempty"`
	Security   *ContainerSecurity `json:"securityContext,omitempty"`
}

// Variable is one of a container's environment.
type Variable struct {
	Name  string `json:"name"`
	Value string `json:"value"`
}

// Requirements are what a container is sure to have, and what it may have at most.
type Requirements struct {
	Requests Resources `json:"requests,omitempty"`
	Limits   Resources `json:"limits,omitempty"`
}

// Volume is something that containers mount: a claim, or an empty directory.
type Volume struct {
	Name  string    `json:"name"`
	Claim *Claim    `json:"persistentVolumeClaim,omitempty"`
	Empty *EmptyDir `json:"emptyDir,omitempty"`
}

// Claim is storage that outlives pods.
type Claim struct {
	Name     string `json:"claimName"`
	ReadOnly bool   `json:"readOnly,omitzero"`
}

// EmptyDir is a directory that goes with its pod.
type EmptyDir struct {
	Medium string   `json:"medium,omitempty"` // "Memory", or the node's disk
	Limit  Quantity `json:"sizeLimit,omitempty"`
}

// Mount is where a container has a volume, or a part of it.
type Mount struct {
	Volume   string `json:"name"`
	Path     string `json:"mountPath"`
	Part     string `json:"subPath,omitempty"`
	ReadOnly bool   `json:"readOnly,omitzero"`
}

// Affinity says on which nodes a pod may run.
type Affinity struct {
	Node struct {
		Required struct {
			Terms []NodeTerm `json:"nodeSelectorTerms"`
		} `json:"requiredDuringSchedulingIgnoredDuringExecution"`
	} `json:"nodeAffinity"`
}

// NodeTerm is what a node must fulfil.
type NodeTerm struct {
	Labels []LabelTerm `json:"matchExpressions"`
}

// LabelTerm says which values a label may have.
type LabelTerm struct {
	Key      string   `json:"key"`
	Operator string   `json:"operator"`
	Values   []string `json:"values"`
}

// PodSecurity confines all containers of a pod.
type PodSecurity struct {
	User    *int64  `json:"runAsUser,omitempty"`
	Group   *int64  `json:"runAsGroup,omitempty"`
	NonRoot bool    `json:"runAsNonRoot,omitzero"`
	Seccomp Seccomp `json:"seccompProfile"`
}

// Seccomp says which system calls there are.
type Seccomp struct {
	Type string `json:"type"`
}

// ContainerSecurity confines a container.
type ContainerSecurity struct {
	Escalation   bool         `json:"allowPrivilegeEscalation"`
	Capabilities Capabilities `json:"capabilities"`
}

// Capabilities are the parts of root's rights.
type Capabilities struct {
	Drop []string `json:"drop"`
}

// PodStatus says how a pod is.
type PodStatus struct {
	Phase      string            `json:"phase"`
	Reason     string            `json:"reason,omitempty"` // why it was ended
	Message    string            `json:"message,omitempty"`
	Address    string            `json:"podIP,omitempty"`
	Started    time.Time         `json:"startTime,omitzero"` // when its node took it
	Conditions Conditions        `json:"conditions,omitempty"`
	Containers []ContainerStatus `json:"containerStatuses,omitempty"`
}

// ContainerStatus says how a container is: one of its states is not nil.
type ContainerStatus struct {
	Name    string `json:"name"`
	ImageID string `json:"imageID,omitempty"`
	State   struct {
		Waiting *struct {
			Reason  string `json:"reason"`
			Message string `json:"message"`
		} `json:"waiting,omitempty"`
		Running *struct {
			Started time.Time `json:"startedAt"`
		} `json:"running,omitempty"`
		Terminated *Terminated `json:"terminated,omitempty"`
	} `json:"state"`
}

// Terminated is how a container ended.
type Terminated struct {
	ExitCode int       `json:"exitCode"`
	Reason   string    `json:"reason"`
	Message  string    `json:"message"`
	Started  time.Time `json:"startedAt,omitzero"`
	Finished time.Time `json:"finishedAt,omitzero"`
}

// Ended reports whether all containers have.
func (p *Pod) Ended() bool {
	return p.Status.Phase == "Succeeded" || p.Status.Phase == "Failed"
}

// Container finds the status of a container by its name; it has no state before the node
// has taken the pod.
func (p *Pod) Container(name string) ContainerStatus {
	for _, c := range p.Status.Containers {
		if c.Name == name {
			return c
		}
	}
	return ContainerStatus{Name: name}
}
