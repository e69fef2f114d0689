package workflow

// defineNeed loads no module: that takes seconds, for which an executor's start would wait.
const defineNeed = `import importlib.util, os, sys
def need(module, package):
    return importlib.util.find_spec(module) or sys.exit("Python's %s isn't installed where jobs see it" % package)
`

const cwltoolNeeds = `need("cwltool", "cwltool")
need("schema_salad", "schema-salad")
need("requests", "requests")
`

// Toil 5 has the batch system for TES built in.
const toilNeeds = `toil = need("toil", "toil")
need("cwltool", "toil[cwl]")
need("tes", "py-tes")
if not os.path.exists(os.path.dirname(toil.origin) + "/batchSystems/tes.py"):
    need("toil_batch_system_tes", "toil-batch-system-tes")
`

// pythonNeeds returns a command that checks needs with a program's own Python. If the program is a site's wrapper, the
// shell first runs ifWrapper.
func pythonNeeds(program, ifWrapper, needs string) []string {
	script := programsPython + `[ -n "$python" ] || { ` + ifWrapper + `; }
exec $python -c "$2" 2>&1`
	return []string{"sh", "-c", script, "sh", program, defineNeed + needs}
}
