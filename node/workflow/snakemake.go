package workflow

import _ "embed"

// snakemakeDriver runs Snakemake with each step as a task.
//
//go:embed snakemake/driver.py
var snakemakeDriver string

// snakemakeCheck fails, and prints why, unless the driver works with the Snakemake that is installed.
//
//go:embed snakemake/check.py
var snakemakeCheck string
