package workflow

import (
	"cmp"
	"maps"
	"slices"
)

// The names of the known engines for CWL.
const (
	nameCWLTool    = "cwltool"
	nameCWLToolTES = "cwltool-tes"
	nameToil       = "toil-cwl-runner"
)

// Known are the engines that need no configuration where they are installed. Of those that
// take one language the first is used, unless a run names another.
func Known() []Engine {
	return []Engine{
		{
			Name: nameCWLTool, Type: "CWL", Versions: []string{"v1.0", "v1.1", "v1.2"},
			Command: cwltool("--no-container"), Environment: map[string]string{"CWL_CORES": wordCores, "CWL_MEMORY": wordMemory},
			Needs: pythonNeeds(nameCWLTool, "exit 0", cwltoolNeeds), Version: []string{"cwltool", "--version"}, Outputs: OutputsStdout,
		},
		{
			Name: nameCWLToolTES, Type: "CWL", Versions: []string{"v1.0", "v1.1", "v1.2"},
			Command:     cwltool(),
			Environment: map[string]string{"CWL_CORES": wordCores, "CWL_MEMORY": wordMemory, "CWL_TES": wordTES, "CWL_TES_TOKEN": wordToken},
			Needs:       pythonNeeds(nameCWLTool, "echo cwltool is not a Python program; exit 1", cwltoolNeeds),
			Version:     []string{"cwltool", "--version"}, Outputs: OutputsStdout,
		},
		{
			Name: nameToil, Type: "CWL", Versions: []string{"v1.0", "v1.1", "v1.2"},
			Command: []string{"sh", "-c", startToil, wordDirectory + "/.toil",
				"--batchSystem", "tes", "--tesEndpoint", wordTES, "--clean", "onSuccess", "--no-container", "--outdir", wordOutputs, wordOptions, wordWorkflow, wordOriginal},
			Environment: map[string]string{"TOIL_TES_BEARER_TOKEN": wordToken},
			Needs:       pythonNeeds(nameToil, "python=python3", toilNeeds),
			Version:     []string{"toil-cwl-runner", "--version"}, Outputs: OutputsStdout,
			Exits: map[string]string{"33": "the workflow needs something that Toil can't do"},
		},
		{
			Name: "snakemake", Type: "SMK",
			Command: []string{"python3", "-B", driverDirectory + "/run_snakemake.py", wordOriginal, wordTES, "--jobs", "100", "--nolock", "--rerun-incomplete",
				"--snakefile", wordFile, wordOptions},
			Environment: map[string]string{"TES_TOKEN": wordToken},
			Needs:       []string{"python3", "-c", snakemakeCheck}, Version: []string{"snakemake", "--version"}, Outputs: OutputsFiles,
		},
	}
}

// Complete returns a site's engines: those that are configured, each with what is known of
// one of its name, and then the others that are known.
func Complete(configured []Engine) []Engine {
	var all []Engine
	rest := Known()
	for _, e := range configured {
		if i := slices.IndexFunc(rest, func(k Engine) bool { return k.Name == e.Name }); i >= 0 {
			e = e.or(rest[i])
			rest = slices.Delete(rest, i, i+1)
		}
		all = append(all, e)
	}
	return append(all, rest...)
}

// or fills in what a description leaves out. Variables are added to those that are known.
func (e Engine) or(known Engine) Engine {
	e.Type, e.Outputs = cmp.Or(e.Type, known.Type), cmp.Or(e.Outputs, known.Outputs)
	for _, list := range []struct{ own, known *[]string }{
		{&e.Versions, &known.Versions}, {&e.Command, &known.Command}, {&e.Needs, &known.Needs}, {&e.Version, &known.Version},
	} {
		if *list.own == nil {
			*list.own = *list.known
		}
	}
	e.Environment, e.Exits = both(known.Environment, e.Environment), both(known.Exits, e.Exits)
	return e
}

// both is one map on top of another.
func both(below, above map[string]string) map[string]string {
	all := maps.Clone(below)
	if all == nil {
		all = map[string]string{}
	}
	maps.Copy(all, above)
	return all
}
