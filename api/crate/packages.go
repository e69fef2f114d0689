package crate

import (
	"fmt"
	"regexp"
	"slices"
	"strings"

	"starling/api/despatch"
	"starling/api/ivoa"
)

const softwareType = "SoftwareApplication"

// addSoftware adds a program with the packages that were installed for it.
func (e *encoder) addSoftware(name string, packages refs) ref {
	if len(packages) == 0 {
		return e.addNamed(softwareType, name)
	}
	return e.add(&entity{ID: localID("program", name, fmt.Sprint(packages)), Type: softwareType, Name: name, SoftwareRequirements: packages})
}

func (e *encoder) addPackages(p Program) (packages refs) {
	for _, text := range p.Packages {
		name, version, _ := strings.Cut(text, "==")
		o := p.Origins[text]
		one := &entity{ID: localID("package", text+o.URL+o.Commit+o.SHA256), Type: softwareType, Name: name, Version: version, Identifier: o.Commit, SHA256: o.SHA256}
		if !isUploaded(o) {
			one.DownloadURL = o.URL
		}
		packages = append(packages, e.add(one))
	}
	return packages
}

func isUploaded(o despatch.Origin) bool { return strings.HasPrefix(o.URL, "file:") }

func hasPackages(run *Job) bool { return len(run.Programs) > 0 && len(run.Programs[0].Packages) > 0 }

func firstWithPackages(runs []*Job) Program {
	return runs[slices.IndexFunc(runs, hasPackages)].Programs[0]
}

// haveSamePackages reports whether some runs had packages, and all of those the same.
func haveSamePackages(runs []*Job) bool {
	if !slices.ContainsFunc(runs, hasPackages) {
		return false
	}
	first := firstWithPackages(runs)
	return !slices.ContainsFunc(runs, func(run *Job) bool {
		return hasPackages(run) && !slices.Equal(run.Programs[0].installed(), first.installed())
	})
}

func (p Program) installed() []string {
	return despatch.Provenance{Packages: p.Packages, Origins: p.Origins}.Installed()
}

// pinPackages changes the requirements so that they give what was installed, and returns what they still leave open.
func pinPackages(p *ivoa.Process, had Program) (unpinned []string) {
	unpinned = []string{"the site's Python and other software; only the packages' versions are pinned"}
	var versions string
	var condas []string
	for _, text := range had.Packages {
		switch o := had.Origins[text]; {
		case o.Build != "":
			condas = append(condas, strings.Replace(text, "==", "=", 1)+"="+o.Build)
		case isUploaded(o): // it can't change
		default:
			versions += text + "\n"
			if o.URL != "" && !pinURL(p, o) {
				unpinned = append(unpinned, "the code of "+text+", which the requirements don't name by its URL")
			}
		}
	}
	pins := &p.Requirements
	if how := p.Installation; how != nil {
		if how.Installer == ivoa.InstallerUV {
			return unpinned[:1]
		}
		how.Packages, how.Reinstall, pins = condas, false, &how.Constraints
	}
	// Hashes pin all packages already, and pip then refuses a line without one.
	if !strings.Contains(p.Requirements, "--hash") && !strings.HasSuffix(*pins, versions) {
		*pins = strings.TrimPrefix(strings.TrimSuffix(*pins, "\n")+"\n"+versions, "\n")
	}
	return unpinned
}

// pinURL puts a commit in the place of a branch, or adds a hash to the URL of a file. It reports whether the requirements have that URL.
func pinURL(p *ivoa.Process, o despatch.Origin) (found bool) {
	_, address, _ := strings.Cut(o.URL, "://")
	address = strings.TrimPrefix(address, ivoa.Hidden+"@") // any user and password may stand there
	named := regexp.MustCompile(`(?m)([/@]` + regexp.QuoteMeta(address) + `)(@[^#\s]*)?(#\S*)?(\s|$)`)
	pin := func(line string) string {
		parts := named.FindStringSubmatch(line)
		url, revision, fragment, end := parts[1], strings.TrimPrefix(parts[2], "@"), parts[3], parts[4]
		if revision != o.Revision && revision != o.Commit { // of another package in that repository
			return line
		}
		switch found = true; {
		case o.Commit != "":
			return url + "@" + o.Commit + fragment + end
		case o.SHA256 == "" || strings.Contains(fragment, "sha256="):
			return line
		}
		return url + "#sha256=" + o.SHA256 + strings.Replace(fragment, "#", "&", 1) + end
	}
	if p.Requirements = named.ReplaceAllStringFunc(p.Requirements, pin); p.Installation != nil {
		p.Installation.Constraints = named.ReplaceAllStringFunc(p.Installation.Constraints, pin)
	}
	return found
}
