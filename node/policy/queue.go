package policy

import (
	"regexp"
	"strings"

	"starling/api/despatch"
)

// queueName is what a batch system calls partitions, accounts and the like; several partitions have
// commas between them.
var queueName = regexp.MustCompile(`^[A-Za-z0-9_][A-Za-z0-9_.,@+-]{0,199}$`)

// names are what a queue says, by the names of its keys.
func names(q despatch.Queue) [][2]string {
	return [][2]string{{"partition", q.Partition}, {"account", q.Account}, {"qos", q.QOS}, {"reservation", q.Reservation}}
}

func checkQueue(key string, q despatch.Queue) error {
	for _, name := range names(q) {
		if name[1] != "" && !queueName.MatchString(name[1]) {
			return wrong(key+"."+name[0], "%q is no name in a batch system", name[1])
		}
	}
	return nil
}

// destination says for people where a rule has jobs submitted.
func destination(q despatch.Queue) string {
	var parts []string
	for _, name := range names(q) {
		if name[1] != "" {
			parts = append(parts, name[0]+" "+name[1])
		}
	}
	return strings.Join(parts, ", ")
}

// IsQueueName reports whether a batch system can have a partition, an account or the like of that name.
func IsQueueName(name string) bool { return queueName.MatchString(name) }
