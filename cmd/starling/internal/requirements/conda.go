package requirements

import (
	"errors"
	"fmt"
	"path/filepath"
	"slices"
	"strings"

	"go.yaml.in/yaml/v3"

	"starling/api/ivoa"
)

// defaultChannel is for a file that names none. Each site's own default would give other packages.
const defaultChannel = "conda-forge"

// readEnvironment reads conda's environment.yml.
func (r *reader) readEnvironment(file string) error {
	content, _, err := readText(file)
	if err != nil {
		return err
	}
	var environment struct {
		Channels     []string
		Dependencies []yaml.Node
		Variables    map[string]any
	}
	if err := yaml.Unmarshal([]byte(content), &environment); err != nil {
		return fmt.Errorf("%s is not a conda environment: %s", file, strings.Join(strings.Fields(strings.TrimPrefix(err.Error(), "yaml: ")), " "))
	}
	if len(environment.Dependencies) == 0 {
		return fmt.Errorf("%s has no dependencies, which a conda environment lists its packages under", file)
	}
	if len(environment.Variables) > 0 {
		return fmt.Errorf("%s sets variables, which sites don't read: remove them, and give them with --env NAME=VALUE", file)
	}
	r.base, r.Installation = filepath.Dir(file), &ivoa.Installation{Installer: ivoa.InstallerConda}
	for _, channel := range environment.Channels {
		r.addChannel(channel)
	}
	if len(r.Installation.Channels) == 0 {
		r.addChannel(defaultChannel)
		r.Warnings = append(r.Warnings, file+" names no channel, so its packages come from "+defaultChannel)
	}
	for _, dependency := range environment.Dependencies {
		if err := r.addDependency(dependency); err != nil {
			return fmt.Errorf("%s:%d: %w", file, dependency.Line, err)
		}
	}
	return nil
}

// channelName also reads the URL that `conda env export` may write.
func channelName(channel string) string {
	return strings.TrimSuffix(strings.TrimPrefix(strings.TrimSpace(channel), "https://conda.anaconda.org/"), "/")
}

func (r *reader) addChannel(channel string) {
	if channel = channelName(channel); channel != "nodefaults" && !slices.Contains(r.Installation.Channels, channel) {
		r.Installation.Channels = append(r.Installation.Channels, channel)
	}
}

func (r *reader) addDependency(dependency yaml.Node) error {
	if dependency.Kind == yaml.ScalarNode {
		spec := strings.TrimSpace(dependency.Value)
		if channel, name, found := strings.Cut(spec, "::"); found {
			r.addChannel(channel)
			spec = channelName(channel) + "::" + name
		}
		if spec != "" {
			r.Installation.Packages = append(r.Installation.Packages, spec)
		}
		return nil
	}
	var sections map[string][]string
	err := dependency.Decode(&sections)
	lines, isPip := sections["pip"]
	if err != nil || !isPip || len(sections) > 1 {
		return errors.New("a dependency must be a package such as numpy=2.1, or the list of pip")
	}
	for _, line := range lines {
		// conda's manual includes a file as "-r file:requirements.txt".
		if err := r.addLine(r.base, strings.Replace(ivoa.WithoutComment(line), "-r file:", "-r ", 1), &r.requirements); err != nil {
			return err
		}
	}
	return nil
}
