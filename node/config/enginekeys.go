package config

// Engine is an engine that runs workflows, such as Nextflow.
type Engine struct {
	// Its name, by which users ask for it.
	Name string `key:"name"`
	// The language of its workflows: CWL, SMK, NFL, WDL.
	Type string `key:"type" optional:"yes"`
	// The versions of the language that it takes; any where absent.
	Versions []string `key:"versions" optional:"yes"`
	// The command that runs a workflow, in the run's directory. In it, {workflow} is
	// the workflow's file or URL, {parameters} a JSON file with its parameters,
	// {original} a file with them as their user wrote them, in YAML or JSON,
	// {options} what the user adds, {outputs} the directory for results, {tes} the
	// URL to which steps are sent, {cores} and {memory} the cores and GiB that are
	// booked. Without {tes}, the engine runs the steps itself.
	Command []string `key:"command" optional:"yes"`
	// Variables of its environment. Here, {token} is the token that {tes} wants.
	Environment map[string]string `key:"environment" optional:"yes"`
	// A command that fails where something is missing that the engine needs:
	// [python3, -c, import tes].
	Needs []string `key:"needs" optional:"yes"`
	// The command that prints its version; --version where absent.
	Version []string `key:"version" optional:"yes"`
	// Where it tells the results: stdout, as a JSON object on its standard output;
	// files, which are all that it leaves.
	Outputs string `key:"outputs" optional:"yes" oneof:"stdout files"`
	// What its exit codes mean, for users: {33: "the workflow needs …"}.
	Exits map[string]string `key:"exits" optional:"yes"`
}
