package simulation

import "strings"

// In a managed scenario, Mona manages two proposals: that of Alice and Bob, and one in which Carol's hard limit is a member's limit.
var mona = user{User: "mona", Groups: []string{"managers/P-1", "managers/" + carolsProposal}}

const carolsProposal = "P-3"

// manage must be called before the users begin.
func (sc *scenario) manage() {
	sc.managed = true
	for _, u := range sc.users {
		if u.User == carol.User {
			u.Proposal = carolsProposal
		}
	}
	sc.a.do(operator, "allocate proposal:%s 1000 core-hours --reason test", carolsProposal)
	sc.settle()
}

// allocate raises Carol's hard limit.
func (sc *scenario) allocate(coreHours string) {
	if sc.managed {
		sc.a.do(mona, "limit carol %s core-hours --proposal %s", coreHours, carolsProposal)
	} else {
		sc.a.do(operator, "allocate user:carol %s core-hours --reason test", coreHours)
	}
	sc.settle()
}

// carolsBudgets include her hard limit.
func (sc *scenario) carolsBudgets() []budget {
	if sc.managed {
		return list[budget](sc.a, mona, "/budgets?owner=proposal:"+carolsProposal, "members")
	}
	return list[budget](sc.a, operator, "/budgets?owner=user:carol", "budgets")
}

// typist returns who types a command for a job: the manager cancels about half of those that she can name.
func (u *astronomer) typist(command string, j *job) user {
	if u.sc.managed && command == "cancel" && !strings.Contains(j.id, "_") && len(u.jobs)%2 == 0 {
		return mona
	}
	return u.user
}
