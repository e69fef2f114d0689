package work

import (
	"maps"
	"path/filepath"
	"slices"
	"strconv"
)

// user is the name that programs find for who runs them. Many look for one, and a
// container knows none.
const user = "starling"

// HomePath is the HOME of a container whose user has none in its image.
const HomePath = "/starling-home"

// IsRootsHome reports whether a HOME is root's, or the one that runtimes give a user whom the image doesn't know. Other
// users can't use either. Any other that an image names stays, since programs may be installed there.
func IsRootsHome(home string) bool { return home == "/root" || home == "/" }

// Environment is what a program finds in its environment: defaults, the backend's and
// those that are the same everywhere, which users may change; what users add; and what
// says where it runs, which they may not. The program sees its volumes below a directory.
func (a *Attempt) Environment(volumes string, defaults map[string]string, own map[string]Text) []string {
	d := a.Despatch
	all := map[string]string{
		"OMP_NUM_THREADS": strconv.FormatInt(max(1, d.Resources.Cores), 10),
		"LANG":            "C.UTF-8", "USER": user, "LOGNAME": user, "TMPDIR": "/tmp",
	}
	maps.Copy(all, defaults)
	if a.hasPackages() {
		maps.Copy(all, a.State.Variables)
	}
	for name, value := range own {
		all[name] = string(value)
	}
	maps.Copy(all, map[string]string{
		"STARLING_SESSION":     d.Session.UUID,
		"STARLING_ATTEMPT":     strconv.Itoa(d.Attempt),
		"STARLING_CORES":       strconv.FormatInt(d.Resources.Cores, 10),
		"STARLING_MEMORY_GIB":  strconv.FormatInt(d.Resources.Memory, 10),
		"STARLING_STORAGE_GIB": strconv.FormatInt(d.Resources.Storage, 10),
		"STARLING_GPUS":        strconv.FormatInt(d.Resources.GPUs, 10),
	})
	if a.hasPackages() {
		all["PATH"] = a.PackagePrograms() + all["PATH"]
		if a.State.Variables["CONDA_PREFIX"] == "" {
			all["VIRTUAL_ENV"] = packagesPath + "/env"
		}
	}
	if d.WalltimeSeconds > 0 {
		all["STARLING_WALLTIME_SECONDS"] = strconv.FormatInt(int64(d.WalltimeSeconds), 10)
	}
	for name, dir := range map[string]string{"STARLING_INPUT": "input", "STARLING_OUTPUT": "output"} {
		delete(all, name)
		if slices.ContainsFunc(a.Mounts, func(m Mount) bool { return below(m.Path, dir) }) {
			all[name] = filepath.Join(volumes, dir)
		}
	}
	if dir := a.CheckpointDir(); dir != "" {
		if volumes == "/" {
			dir = CheckpointPath
		}
		all["STARLING_CHECKPOINT"] = dir
	}
	list := make([]string, 0, len(all))
	for _, name := range slices.Sorted(maps.Keys(all)) {
		list = append(list, name+"="+all[name])
	}
	return list
}
