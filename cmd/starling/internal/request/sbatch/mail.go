package sbatch

import (
	"slices"
	"strings"

	"starling/api/ivoa"
	"starling/federation/text"
)

// maxMailUser is more than any address has, in bytes.
const maxMailUser = 300

// mail honours --mail-type and --mail-user. As in Slurm, the types of all lines add up. Nothing
// here refuses a script: mail doesn't change what is computed.
func (j *job) mail(directives []Directive) {
	var events, unsent []string
	for _, d := range directives {
		if d.Name != "mail-type" {
			continue
		}
		for name := range strings.SplitSeq(strings.ToUpper(d.Value), ",") {
			switch name = strings.TrimSpace(name); name {
			case "", "NONE":
			case "ALL":
				events = append(events, ivoa.NotifyEvents()...)
			case "BEGIN":
				events = append(events, ivoa.NotifyStart)
			case "END":
				events = append(events, ivoa.NotifyEnd)
			case "FAIL":
				events = append(events, ivoa.NotifyFail)
			default:
				unsent = append(unsent, text.Line(name, maxMailUser))
			}
		}
	}
	if len(unsent) > 0 {
		j.warn("asks for mail on %s, which is not sent: --mail-type can be BEGIN, END, FAIL or ALL", strings.Join(unsent, ", "))
	}
	if len(events) == 0 {
		return
	}
	j.wish.SlurmMail = &ivoa.NotifyTarget{
		To: ivoa.Mailto + text.Line(j.directives["mail-user"].Value, maxMailUser), Optional: true,
		On: slices.DeleteFunc(ivoa.NotifyEvents(), func(event string) bool { return !slices.Contains(events, event) }),
	}
}
