// Package join runs a command in the namespaces of a job that already runs, as nsenter does.
//
// The shim starts one process for each shell, which calls [Main]. That process stays outside the
// job's namespaces and copies the command's input and output. node/executor/DESIGN.md says why
// it works this way.
package join
