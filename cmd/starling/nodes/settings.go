package nodes

import (
	"cmp"
	"fmt"
	"os"
	"strings"

	"github.com/spf13/pflag"

	"starling/cmd/starling/internal/cli"
	"starling/node/config"
)

// settings are where a command's configuration comes from, beside the
// environment.
type settings struct {
	keys     map[string]string // of flags that set one key
	file     string
	capacity string
	set      []string // KEY=VALUE
	serve    bool     // a node is going to serve with it
	executor bool     // it is for `starling executor`
	strict   bool     // what a node would put up with is wrong, too
	data     string   // the directory, whatever file and environment say; "": as they say
	// measured is what the machine has, once that was looked at: how much of its disk is free
	// changes with each session. Nil: it is looked at now.
	measured *config.Capacity
	others   bool // the work is done on other machines, so that this one's capacity is no limit
}

// loadConfig merges file, environment and the flags that were given, and asks
// the machine for what is left open.
func loadConfig(a *cli.App, flags *pflag.FlagSet, from settings) (config.Config, error) {
	given, err := from.flags(flags)
	if err != nil {
		return config.Config{}, err
	}
	host, err := os.Hostname()
	if err != nil {
		return config.Config{}, fmt.Errorf("find the host's name: %w", err)
	}
	c, err := config.Load(config.Sources{
		File: cmp.Or(from.file, a.Getenv("STARLING_CONFIG")), Environ: a.Environ(), Flags: given, Host: host, Serve: from.serve, Strict: from.strict, Executor: from.executor,
	})
	if err != nil || from.others {
		return c, err
	}
	if from.measured == nil {
		from.measured = new(config.Capacity)
	}
	if *from.measured == (config.Capacity{}) {
		if *from.measured, err = config.MachineCapacity(c.Data); err != nil {
			return config.Config{}, err
		}
	}
	c.Capacity = c.Capacity.Or(*from.measured)
	return c, nil
}

// flags turns the flags that were given into settings, --set first: a flag of
// its own says it louder.
func (from settings) flags(flags *pflag.FlagSet) ([]config.Flag, error) {
	var given []config.Flag
	for _, s := range from.set {
		key, value, found := strings.Cut(s, "=")
		if !found {
			return nil, cli.Usage("--set: %q is not KEY=VALUE", s)
		}
		given = append(given, config.Flag{Name: "--set", Key: key, Value: value})
	}
	flags.Visit(func(f *pflag.Flag) {
		if key, ok := from.keys[f.Name]; ok {
			given = append(given, config.Flag{Name: "--" + f.Name, Key: key, Value: f.Value.String()})
		}
	})
	if from.data != "" {
		given = append(given, config.Flag{Name: "--data", Key: "data", Value: from.data})
	}
	if from.capacity == "" {
		return given, nil
	}
	amounts, err := config.CapacityFlags("--capacity", from.capacity)
	return append(given, amounts...), err
}
