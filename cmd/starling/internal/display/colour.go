package display

const (
	red    = "31"
	green  = "32"
	yellow = "33"
	cyan   = "36"
)

var phases = map[string]string{"COMPLETED": green, "FAILED": red, "CANCELLED": yellow, "RUNNING": cyan}

// ColourPhase colours the phase of a session, if it is one that matters.
func ColourPhase(phase string) string { return in(phases[phase], phase) }

// ColourError colours what has gone wrong.
func ColourError(text string) string { return in(red, text) }

func in(code, text string) string {
	if code == "" {
		return text
	}
	return "\x1b[" + code + "m" + text + "\x1b[0m"
}
