package despatch

// Engine is a workflow engine that is installed on an executor's machines. The node makes a process of it for each run.
type Engine struct {
	Name string `json:"name"`
	// Release is the engine's own version; "": unknown.
	Release string `json:"release,omitempty"`
	// Unusable says, for users, why it runs nothing; "": it works.
	Unusable string `json:"unusable,omitempty"`

	// The rest is as in the configuration's key engines. The node fills in what it knows of an engine of that name.
	Type        string            `json:"type,omitempty"`
	Versions    []string          `json:"versions,omitzero"`
	Command     []string          `json:"command,omitempty"`
	Environment map[string]string `json:"environment,omitempty"`
	Outputs     string            `json:"outputs,omitempty"`
	Exits       map[string]string `json:"exits,omitempty"`
}

// Jupyter is that of an executor's machines, which the node starts as a process.
type Jupyter struct {
	// Path lists its directories, joined by colons; "": those of the node's notebooks.path.
	Path string `json:"path,omitempty"`
}
