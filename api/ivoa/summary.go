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
		location, _, _ := strings.Cut(e.Location, "?")
		return strings.TrimSpace("notebook " + location[strings.LastIndex(location, "/")+1:])
	}
	return ""
}
