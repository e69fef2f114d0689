package ivoa

import "strings"

// Summary is what an executable runs, in a line; "" where it doesn't say.
func Summary(executable Executable) string {
	switch e := executable.(type) {
	case *Process:
		_, command := CutLauncher(e.Command)
		return strings.Join(command, " ")
	case *DockerContainer:
		_, command := CutLauncher(e.Command)
		return strings.TrimSpace(e.Entrypoint + " " + strings.Join(command, " "))
	case *Task:
		var commands []string
		for _, step := range e.Steps {
			commands = append(commands, Summary(step))
		}
		return strings.Join(commands, "; ")
	case *JupyterNotebook:
		return strings.TrimSpace("notebook " + e.Location[strings.LastIndex(e.Location, "/")+1:])
	}
	return ""
}
