package config

import (
	"cmp"
	"fmt"
	"maps"
	"reflect"

	"github.com/go-viper/mapstructure/v2"
	"github.com/knadh/koanf/providers/confmap"
	"github.com/knadh/koanf/v2"
)

// Sources are where settings come from, weakest first.
type Sources struct {
	// File is the path of the configuration file; "" for none.
	File string
	// Environ is the environment, in the form of os.Environ.
	Environ []string
	// Flags are the settings of the command line.
	Flags []Flag
	// Serve is set by who is going to serve with it: then a configuration that would
	// be insecure is refused.
	Serve bool
	// Strict refuses what a node only does badly with.
	Strict bool
	// Executor says that it is for `starling executor`. A sessions.grace that isn't set is 0 then, so that the node's counts.
	Executor bool
	// Host is the host's name, from which a node without a name takes one.
	Host string
}

// tree is that of all keys.
func tree() *Key { return schemaOf(reflect.TypeFor[Config](), "") }

// Differences are the keys at which two configurations differ, in the order of the reference.
func Differences(a, b Config) []string {
	return tree().Differences(reflect.ValueOf(a), reflect.ValueOf(b))
}

// Load reads all sources and returns the configuration, complete but for the
// capacities that are zero: those are the machine's (see Capacity.Or). The
// error joins one Error for each thing that is wrong.
func Load(from Sources) (Config, error) {
	root := tree()
	var bad Problems
	file, where, err := ReadFile(root, from.File, &bad)
	if err != nil {
		return Config{}, err
	}
	layers := []Layer{
		file,
		Environment(root, from.Environ, &bad),
		Flagged(root, from.Flags, &bad),
	}
	c, err := merge(layers)
	if err != nil {
		return Config{}, fmt.Errorf("merge the configuration: %w", err)
	}
	c.derive(from.Host)
	k := checker{provenance(where, layers), &bad}
	if c.Dev && !from.Executor && k.sources["shared.directory"] == "" {
		c.Shared.Directory = c.devShared()
	}
	c.check(k)
	if from.Serve {
		k.secure(&c)
	}
	if from.Strict {
		k.strict(&c)
	}
	if err := bad.Err(); err != nil {
		return Config{}, err
	}
	if from.Executor {
		c.Shared.separate = true
		c.Outbound.setIn = " in " + cmp.Or(from.File, "the executor's own configuration")
		if k.sources["sessions.grace"] == "" {
			c.Sessions.Grace = 0
		}
	}
	return c, nil
}

// merge lays the layers over each other, and the result over the defaults.
func merge(layers []Layer) (Config, error) {
	merged := koanf.New(".")
	for _, l := range layers {
		if err := merged.Load(confmap.Provider(l.Values(), "."), nil); err != nil {
			return Config{}, err
		}
	}
	c := Default(merged.Bool("dev"))
	err := merged.UnmarshalWithConf("", &c, koanf.UnmarshalConf{DecoderConfig: &mapstructure.DecoderConfig{
		TagName: "key",
		// A list or a table replaces the default one, rather than adding to it.
		ZeroFields: true,
	}})
	return c, err
}

// provenance says for each key that is set where the value stands that won, and
// for what lies within the file's lists where that stands.
func provenance(where map[string]string, layers []Layer) map[string]string {
	sources := map[string]string{}
	maps.Copy(sources, where)
	for _, l := range layers {
		for path, s := range l {
			sources[path] = s.Source
		}
	}
	return sources
}
