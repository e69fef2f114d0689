package workflow

import (
	"os"
	"path/filepath"
	"strings"

	"go.yaml.in/yaml/v3"

	"starling/federation/text"
)

// The languages of workflows, as nodes call them.
const (
	CWL = "CWL"
	SMK = "SMK" // Snakemake
)

// Language is that of a workflow's file, or of its URL; "": it is none.
func Language(file string) string {
	name, _, _ := strings.Cut(filepath.Base(file), "#")
	switch ext := strings.ToLower(filepath.Ext(name)); {
	case ext == ".cwl":
		return CWL
	case ext == ".smk" || ext == ".snakefile" || strings.EqualFold(name, "Snakefile") || ext == "" && strings.HasPrefix(name, "Snakefile"):
		return SMK
	case ext == ".wdl":
		return "WDL"
	case ext == ".nf":
		return "NFL"
	case ext == ".yaml" || ext == ".yml" || ext == ".json": // CWL has these names, too
		var document struct {
			Version string `yaml:"cwlVersion"`
		}
		if body, err := os.ReadFile(file); err == nil && len(body) <= mostRead && yaml.Unmarshal(body, &document) == nil && document.Version != "" {
			return CWL
		}
	case ext == "" && namesCWLRunner(file):
		return CWL
	}
	return ""
}

var cwlShebang = text.Pattern(`^#![^\n]*\b(cwl-runner|cwltool)\b`)

// namesCWLRunner reports whether a file begins as #!/usr/bin/env cwl-runner does.
func namesCWLRunner(path string) bool {
	if info, err := os.Stat(path); err != nil || !info.Mode().IsRegular() { // a pipe can be read only once
		return false
	}
	file, err := os.Open(path)
	if err != nil {
		return false
	}
	defer file.Close()
	start := make([]byte, 256)
	n, _ := file.Read(start)
	return cwlShebang().Match(start[:n])
}

// mostRead is up to how many bytes a file is read for what it names.
const mostRead = 128 << 20
