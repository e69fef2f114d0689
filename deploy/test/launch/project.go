package launch

import (
	"fmt"
	"strings"
)

// backend builds a wheel without setuptools, which would have to come from an index.
const backend = `import os, zipfile
def build(directory, editable):
    wheel, info = "NAME-1-py3-none-any.whl", "NAME-1.dist-info/"
    with zipfile.ZipFile(os.path.join(directory, wheel), "w") as z:
        z.writestr("NAME.pth", os.getcwd()) if editable else z.write("NAME.py")
        z.writestr(info + "METADATA", "Metadata-Version: 2.1\nName: NAME\nVersion: 1\n" + "".join("Requires-Dist: " + line for line in open("needs.txt")))
        z.writestr(info + "WHEEL", "Wheel-Version: 1.0\nRoot-Is-Purelib: true\nTag: py3-none-any\n")
        z.writestr(info + "RECORD", "")
    return wheel
def build_wheel(directory, *_, **__): return build(directory, False)
def build_editable(directory, *_, **__): return build(directory, True)
`

// Project returns the files of a Python package's sources. Its one module has the variable GAIN, and needs.txt its dependencies.
func Project(name string, needs ...string) map[string]string {
	var list strings.Builder
	for _, other := range needs {
		fmt.Fprintln(&list, other)
	}
	return map[string]string{
		"pyproject.toml": "[build-system]\nrequires = []\nbuild-backend = 'backend'\nbackend-path = ['.']\n",
		"backend.py":     strings.ReplaceAll(backend, "NAME", name),
		"needs.txt":      list.String(),
		name + ".py":     "GAIN = 'first'\n",
	}
}
