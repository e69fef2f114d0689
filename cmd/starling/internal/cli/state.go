package cli

import "path/filepath"

// StateDir is where commands keep notes for later ones on this machine; "" if the user has no home directory.
func (a *App) StateDir() string {
	if state := a.Getenv("XDG_STATE_HOME"); state != "" {
		return filepath.Join(state, "starling")
	}
	if home := a.Getenv("HOME"); home != "" {
		return filepath.Join(home, ".local", "state", "starling")
	}
	return ""
}
