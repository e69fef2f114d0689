package simulation

import (
	"fmt"
	"regexp"
	"strings"
	"time"
)

// mistakes are flags that must be refused at the ask, with a pattern for the message.
func (u *astronomer) mistakes() [][2]string {
	return [][2]string{
		{"--after nothing", "nothing"},
		{"--data session:nothing", "nothing"},
		{"--data " + u.sc.path("missing.fits"), `missing\.fits`},
		{"--data home:missing.fits", `missing\.fits`},
		{"--each " + u.sc.path("missing/*"), "missing"},
		{"--workdir " + u.sc.path("missing"), "missing"},
		{"--array 5-1", "5-1"},
		{"--site nowhere", "nowhere"},
		{"--cores 999", "999"},
		{"--array 1-60 --memory 9999", "memory"},
		{"--machines 9", "machines"},
	}
}

// makeMistake checks promises 9 and 11. It costs the other jobs nothing, or their own checks fail.
func (u *astronomer) makeMistake() {
	j, mistake := &job{spec: spec{tag: u.User + "'s mistake"}}, pick(u.dice, u.mistakes()...)
	o := u.anySite().try(u.user, "run --detach %s -- sim mistake 1s", mistake[0])
	if u.sc.judge(j, "mistake accepted", o.status == 0, "", "%s", mistake[0]); o.status != 0 {
		why := u.sc.lasting(down|noSpace, o.typed, time.Now(), o.site)
		u.sc.judge(j, "mistake not named", !regexp.MustCompile(mistake[1]).MatchString(o.err), why, "%s: %s", mistake[0], o.err)
	}
}

// meddle checks promise 8: a user pastes the id of a job whose owner is no colleague.
func (u *astronomer) meddle() {
	others := u.sc.startsWhere(func(s start) bool { return s.user != u.User && (s.proposal != u.Proposal || s.proposal == "") })
	if len(others) == 0 {
		return
	}
	s := others[len(others)-1-u.IntN(min(len(others), 5))]
	line := fmt.Sprintf(pick(u.dice, "cancel %s", "hold %s", "logs %s", "files %s", "explain %s", "rerun --detach %s", "share %s", "rm -r session:%s",
		"run --detach --data session:%s -- sim mistake 1s", "run --detach --after-any %s -- sim mistake 1s"), s.id)
	o := u.anySite().try(u.user, "%s", line)
	u.sc.judge(&job{spec: spec{tag: s.tag}}, "access", o.status == 0 || strings.Contains(o.text(), s.result()), "", "%s typed %s", u.User, line)
}
