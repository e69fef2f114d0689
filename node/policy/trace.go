package policy

// A Step is what one rule has to say.
type Step struct {
	Rule   string
	Then   Outcome
	Result Result
	Detail string
}

// A Result is what came of a rule.
type Result byte

// The results of rules.
const (
	Unknown    Result = iota
	Matched           // its condition holds
	NotMatched        // or doesn't
	Failed            // it can't be evaluated, which denies
	PerOffer          // it is judged for each offer
	NotReached        // an earlier one has decided
)

var results = [...]string{"unknown", "match", "no match", "error", "per offer", "not reached"}

// String is the result in words.
func (r Result) String() string { return results[r] }

// trace sets the results of a course beside the rules.
func (o outcome) trace(p *Policy) []Step {
	steps := make([]Step, len(o.results))
	for i, result := range o.results {
		steps[i] = Step{Rule: p.rules[i].name, Then: p.rules[i].then, Result: result}
		if p.rules[i].name == o.rule && o.message != nil {
			steps[i].Detail = o.message.String()
		}
		if result == Matched && p.rules[i].then == Queue {
			steps[i].Detail = destination(p.rules[i].queue)
		}
	}
	return steps
}
