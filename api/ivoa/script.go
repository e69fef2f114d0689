package ivoa

import (
	"path"
	"slices"
	"strings"
)

// ScriptLauncher is $0 of the shell code that starts a Slurm job script: sh -c CODE sbatch COMMAND...
const ScriptLauncher = "sbatch"

// CutLauncher splits a command into the code of that launcher, if it has one, and the user's own command.
func CutLauncher(command []string) (code string, own []string) {
	if len(command) > 4 && command[0] == "sh" && command[1] == "-c" && command[3] == ScriptLauncher {
		return command[2], command[4:]
	}
	return "", command
}

// AliasVariable, in the environment of a program, asks for its working directory at a second path: the one
// that the directory has on the user's machine.
const AliasVariable = "STARLING_WORKDIR_ALIAS"

// OptionalAliasVariable is set beside it if the program may well do without that path. Only the client and its launcher read it.
const OptionalAliasVariable = AliasVariable + "_OPTIONAL"

// MirrorVariable, in the environment of a process, names a writable volume in which the other volumes are to appear too,
// as they do in the directory where a process starts by default. Executors may ignore it.
const MirrorVariable = "STARLING_VOLUMES_IN"

// ValidAlias reports whether a path can be such an alias. It must hide neither the system nor one of the
// volumes, and must not lie in them.
func ValidAlias(alias string, volumes []string) bool {
	if !path.IsAbs(alias) || path.Clean(alias) != alias || len(alias) > 1024 || strings.ContainsAny(alias, "\x00\n:,") ||
		slices.Contains([]string{"/", "/tmp", "/var"}, alias) {
		return false
	}
	reserved := strings.Fields("/bin /cvmfs /dev /etc /lib /lib32 /lib64 /libx32 /opt /proc /run /sbin /sys /usr /session /starling-checkpoint /.starling")
	return !slices.ContainsFunc(append(reserved, volumes...), func(dir string) bool {
		return strings.HasPrefix(alias+"/", dir+"/") || strings.HasPrefix(dir, alias+"/")
	})
}
