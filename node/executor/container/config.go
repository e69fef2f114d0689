package container

import "slices"

// Config is what an image says of itself, as far as it matters here.
type Config struct {
	Entrypoint []string `json:"Entrypoint"`
	Cmd        []string `json:"Cmd"`
	Env        []string `json:"Env"`
	WorkingDir string   `json:"WorkingDir"`
	User       string   `json:"User"`
}

// Program is what runs if the user gives an entrypoint and a command, as Docker has it. Either may be empty.
func (c Config) Program(entrypoint string, command []string) []string {
	if entrypoint != "" {
		return append([]string{entrypoint}, command...)
	}
	if len(command) == 0 {
		command = c.Cmd
	}
	if slices.Equal(c.Entrypoint, []string{""}) { // it removes that of a base image
		return command
	}
	return slices.Concat(c.Entrypoint, command)
}

// IsRoots reports whether the image's user is root.
func (c Config) IsRoots() bool {
	return slices.Contains([]string{"", "0", "0:0", "root", "root:root"}, c.User)
}
