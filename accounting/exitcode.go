package accounting

// exitCodesSince is the version of commands that say a program's exit status. It is
// left out where a node doesn't know that yet.
const exitCodesSince = 4

func (c CompleteAttempt) needs() int {
	if versionForDraws(c.Draws) == MembersSince {
		return MembersSince
	}
	if c.Cause != "" {
		return causesSince
	}
	if c.Basis != nil {
		return BasisSince
	}
	if c.Exchange != (ExchangeRate{}) {
		return sitesSince
	}
	if c.ExitCode != nil {
		return exitCodesSince
	}
	return 1
}

func (c CompleteAttempt) without(version int) Command {
	if version < causesSince {
		c.Cause = ""
	}
	if version < BasisSince {
		c.Basis = nil
	}
	if version < sitesSince {
		c.Exchange = ExchangeRate{}
	}
	if version < exitCodesSince {
		c.ExitCode = nil
	}
	return c
}
