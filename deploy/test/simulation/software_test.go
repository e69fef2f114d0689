package simulation

import (
	"encoding/json/v2"
	"fmt"
	"os"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"

	"starling/api/despatch"
	"starling/node/executor/installer"
)

// branch is a requirement that moves, and drifting one of which each site gets its own version.
const branch, drifting = "calib @ git+https://example.org/calib@main", "drifting"

// writeManifest leaves what the installer's script would. No branch ever moves.
func (p *program) writeManifest() error {
	var order installer.Order
	if err := p.attempt.Dir.Read("installer/order.json", &order); err != nil {
		return err
	}
	m := installer.Manifest{Reused: order.Previous != "", Unpinned: true, Packages: []installer.Package{{Name: "astropy", Version: "1"}}}
	if strings.Contains(order.Requirements, drifting) {
		m.Packages[0].Version += "+" + p.site.name
	}
	if strings.Contains(order.Requirements, branch) {
		m.Moving = []installer.Package{{Name: "calib", Origin: despatch.Origin{URL: "git+https://example.org/calib"}}}
	}
	text, err := json.Marshal(m)
	if err != nil {
		return err
	}
	return os.WriteFile(p.attempt.Dir.Join("python", "manifest.json"), text, 0o600)
}

func TestAnArraySaysIfItsRunsHadDifferentPackages(t *testing.T) {
	simulate(t, 2, func(t *testing.T, f *federation) {
		for requirement, differs := range map[string]bool{"astropy": false, drifting: true} {
			said := f.a.try(alice, "run --array 1-8 --cores 2 --requirements %s -- sim fit 10s", f.file(requirement+".txt", requirement)).text()
			assert.Contains(t, said, "8 of 8 runs completed")
			assert.Equal(t, differs, strings.Contains(oneLine(said), "the runs had different versions of their packages"), said)
			assert.Contains(t, said, "a installs the packages")
		}
	})
}

func TestABranchIsCheckedOnceForEachJobOrArray(t *testing.T) {
	simulate(t, 1, func(t *testing.T, f *federation) {
		f.a.useOnly(worker)
		file := f.file("requirements.txt", branch)
		for i, flags := range []string{"", "", "--array 1-6", "--array 1-6 --reinstall"} {
			f.a.do(alice, "run %s --requirements %s -- sim fit 1s", flags, file)
			assert.EqualValues(t, i+1, f.a.installations.Load(), flags)
		}
	})
}

func TestPromise13InstallationsWaitForTheUpgrade(t *testing.T) {
	simulateWithLog(t, releasedLog, 2, func(t *testing.T, f *federation) {
		job := fmt.Sprintf("--requirements %s -- sim fit 1s", f.file("requirements.txt", "astropy"))
		f.a.refusesWith(alice, "new in this version", "run --reinstall %s", job)
		f.a.do(alice, "run %s", job)
	})
}

func TestHealthSaysIfASiteWithAnInstallerCanInstallNothing(t *testing.T) {
	simulate(t, 1, func(t *testing.T, f *federation) {
		f.a.reregister(func(r *despatch.Registration) { r.NoRequirements, r.InstallerFault = "uv can't get pip", true })
		var ready struct {
			Messages []string `json:"messages"`
		}
		assert.NoError(t, f.a.get(operator, "/readyz", &ready))
		assert.Contains(t, strings.Join(ready.Messages, " "), "can't install Python packages: uv can't get pip")
	})
}
