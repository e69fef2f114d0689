package reference

import (
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"starling/accounting"
)

// trySemester types the committee's page at one node and the manager's at another, about a student's jobs at the third site.
// The proposals get other names, and grants aren't required, since the other rows' P-7 must have no limit.
func (f *federation) trySemester(t *testing.T) {
	today := time.Now().UTC()
	semester := accounting.PeriodAt(today)
	first, end, _ := semester.Semester()
	here := strings.NewReplacer("P-7", "P-47", "P-8", "P-48", "grantors require on", "grantors require off", "2027A", string(semester),
		"2027-02-01", first.Format(time.DateOnly), "2027-07-31", end.AddDate(0, 0, 7).Format(time.DateOnly)).Replace
	typePage := func(u *user, page, job string) string {
		var all strings.Builder
		examples := example.FindAllStringSubmatch(page, -1)
		require.NotEmpty(t, examples)
		for _, e := range examples {
			all.WriteString(u.do(t, someID.ReplaceAllString(e[1], job)))
		}
		return strings.Join(strings.Fields(all.String()), " ")
	}

	secretary, page := f.logIn(t, "secretary", f.sites[0], "operators/"+f.sites[0].name), here(read(t, root, "docs/committee.md"))
	write(t, filepath.Join(secretary.dir, string(semester)+".csv"), regexp.MustCompile("(?s)```csv\n(.*?)```").FindStringSubmatch(page)[1])
	assert.Regexp(t, "2 changes would be made.* 2 changes made", typePage(secretary, page, ""))
	assert.Contains(t, read(t, secretary.dir, "use.csv"), "proposal:P-48,,"+string(semester)+",core-hours,h,hard,450.5,0,0,450.5,0.00,")

	// The issuer puts no groups into tokens, so no node can prove the manager's to another.
	student, manager := f.logIn(t, "ben", f.sites[1], "proposals/P-47"), f.logIn(t, "ann", f.sites[2], "managers/P-47")
	student.env = append(student.env, "SITE="+f.sites[1].name)
	student.do(t, `starling run --proposal P-47 -- sleep 1`)
	job := jobID.FindString(student.do(t, `printf '#!/bin/sh\n#SBATCH --account=P-47\ntrue\n' >job.sh; submit --start $LATER job.sh`))
	manager.do(t, `await says ben starling charges --proposal P-47 --by user`)
	assert.Regexp(t, "may use 500 core-hours.* may use 600 core-hours.* has no limit.* WAITING "+f.sites[1].name+".* is held .* is released .* CANCELLED",
		typePage(manager, here(read(t, root, "docs/use/proposal.md")), job))
	student.do(t, `says 'a manager of P-47, has cancelled the job: the script loops' starling jobs `+job)
	manager.do(t, `starling limit ben 0.5; refused 'only accountants and operators' starling allocate proposal:P-47 --stop --reason mine`)
	assert.Regexp(t, `"via": \[\s*"`+f.sites[2].name, secretary.do(t, `starling audit --action allocate -o json`))
	student.do(t, `refused "can't pay" starling run --proposal P-47 -- true`)
}
