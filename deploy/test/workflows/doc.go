// Package workflows holds no code, only tests: the workflow engines that astronomers have,
// Snakemake, Toil and cwltool, as Debian packages them, against three sites. What they make is
// compared with what the same engine makes without Starling.
//
// Debian has no package of the Python modules with which they speak TES and WES: those in
// python stand in for them. `make test-real` repeats tests with the engines from PyPI, and with Cromwell.
package workflows
