package accounting

// A Trace names the request that something was done for, so that what many nodes
// know of it can be found together: 32 lower-case hexadecimal digits. It came with
// version 3 of the commands, and is left out where a node doesn't know that yet.
type Trace string

// tracesSince is the version of commands that say a trace.
const tracesSince = 3

func (t Trace) validate(subject string) error {
	if t == "" {
		return nil
	}
	for _, digit := range []byte(t) {
		if (digit < '0' || digit > '9') && (digit < 'a' || digit > 'f') {
			return Invalid(subject, "the trace is not of lower-case hexadecimal digits")
		}
	}
	return check(len(t) == 32, subject, "a trace has 32 digits")
}

// namesSince is the version of commands that say a session's name.
const namesSince = exitCodesSince

func (c OpenAttempt) needs() int {
	if c.Owners.CountsMember {
		return MembersSince
	}
	if c.Eligible != 0 {
		return serviceSince
	}
	if c.Size != (Size{}) || c.Epoch != 0 {
		return sizesSince
	}
	if c.Name != "" {
		return namesSince
	}
	if c.Trace != "" {
		return tracesSince
	}
	return 1
}

func (c OpenAttempt) without(version int) Command {
	c.Owners = c.Owners.within(version)
	if version < serviceSince {
		c.Eligible = 0
	}
	if version < sizesSince {
		c.Size = Size{}
	}
	if version < namesSince {
		c.Name = ""
	}
	if version < tracesSince {
		c.Trace = ""
	}
	return c
}

func (c RecordAudit) needs() int {
	version := 2
	for _, r := range c.Records {
		if r.Route != "" {
			return routesSince
		}
		if r.Trace != "" {
			version = tracesSince
		}
	}
	return version
}

func (c RecordAudit) without(version int) Command {
	records := make([]AuditRecord, len(c.Records))
	for i, r := range c.Records {
		if version < routesSince {
			r.Route = ""
		}
		if version < tracesSince {
			r.Trace = ""
		}
		records[i] = r
	}
	return RecordAudit{records}
}
