package config

import (
	"net/url"
	"path/filepath"

	"starling/api/ivoa"
)

// Python is how the process and Slurm executors install the requirements of jobs.
type Python struct {
	// Where packages come from: the URL of an index, or a directory of wheels, which needs no
	// network. Default: what pip uses on this machine, usually PyPI.
	Index string `key:"index" example:"https://pypi.example.org/simple"`
	// The conda channels that a user's environment.yml may name. The jobs must find micromamba.
	Channels []string `key:"channels"`
	// The room for all users' environments; those that were used longest ago go first, and
	// none stays unused for longer than outputs do. One may take a quarter. 0: nothing is installed.
	Space Size `key:"space" min:"0" max:"1PiB"`
}

func (k checker) python(c *Config) {
	for _, channel := range c.Executor.Python.Channels {
		k.want(ivoa.CheckChannel(channel) == nil, "executor.python.channels", "must be names such as conda-forge, or URLs without a password")
	}
	const key = "executor.python.index"
	index := c.Executor.Python.Index
	if filepath.IsAbs(index) {
		k.shown(c, key, []string{index})
		return
	}
	u, err := url.Parse(index)
	isURL := err == nil && u.Host != "" && (u.Scheme == "https" || u.Scheme == "http")
	k.want(index == "" || isURL, key, "must be an http or https URL, or an absolute path")
	k.want(!isURL || u.User == nil, key, "must have no password, since users' packages could read it")
}
