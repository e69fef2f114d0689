//go:build linux

package slurm

import (
	"strconv"
	"strings"

	"starling/api/despatch"
	"starling/federation/text"
)

// maxCommentValue keeps a comment below the 1,024 bytes that Slurm takes, also if every character is escaped.
const maxCommentValue = 100

// comment tells Slurm's operators whose job it is. The job's name can't say so: an earlier release, to
// which a site may go back, finds its jobs by their names.
func comment(d *despatch.Despatch) string {
	who := d.Identification
	var pairs []string
	for _, pair := range [][2]string{{"name", who.User.Name}, {"user", who.User.ID}, {"proposal", who.Proposal.ID}, {"job", d.Session.UUID}} {
		value := text.Line(pair[1], maxCommentValue)
		value = strings.ReplaceAll(value, "|", "_") // which separates the fields of sacct --parsable
		if strings.ContainsAny(value, ` "\=`) {
			value = strconv.Quote(value)
		}
		if value != "" {
			pairs = append(pairs, pair[0]+"="+value)
		}
	}
	return strings.Join(pairs, " ")
}
