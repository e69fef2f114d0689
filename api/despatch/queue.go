package despatch

import (
	"cmp"
	"strings"
)

// KindLogin is among the kinds of an executor that runs each job under its user's own login. It gets only jobs with
// Queue.Login, and no other executor gets those.
const KindLogin = "urn:starling:executor:login-1.0"

// Queue is where an executor with a batch system submits an attempt, and who pays there, as the
// site's policy has it. What is empty is for the executor to choose.
type Queue struct {
	Partition   string `json:"partition,omitempty"`
	Account     string `json:"account,omitempty"`
	QOS         string `json:"qos,omitempty"`
	Reservation string `json:"reservation,omitempty"`
	// Login is the Unix user of the job, for an executor with KindLogin.
	Login string `json:"login,omitempty"`
}

// Or fills in from another queue what is empty.
func (q Queue) Or(other Queue) Queue {
	return Queue{
		Partition: cmp.Or(q.Partition, other.Partition), Account: cmp.Or(q.Account, other.Account),
		QOS: cmp.Or(q.QOS, other.QOS), Reservation: cmp.Or(q.Reservation, other.Reservation), Login: cmp.Or(q.Login, other.Login),
	}
}

// IsLogin reports whether a name can be a Queue.Login. No command takes it for an option, a number or a path.
func IsLogin(name string) bool {
	const digits, letters = "0123456789", "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ_"
	const maxLogin = 64
	return strings.Trim(name, digits) != "" && len(name) <= maxLogin &&
		strings.Contains(letters+digits, name[:1]) && strings.Trim(name, letters+digits+".@-") == ""
}
