package workflow

import _ "embed"

// snakemakeCheck fails, and prints why, unless the driver works with the Snakemake that is installed.
//
//go:embed snakemake/check.py
var snakemakeCheck string
