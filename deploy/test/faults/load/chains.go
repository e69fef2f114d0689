package load

import (
	"fmt"
	"math/rand/v2"
	"time"

	"starling/api/ivoa"
	"starling/federation/backoff"
)

// ChainRuns is the size of a chain's array.
const ChainRuns = 3

// A Chain is an array, a job that reads its results with session:, and a job that waits for that one. They are real
// programs, which the sites' own executors run.
type Chain struct {
	Jobs []string // as far as they were accepted
	// Doomed says that the last run of the array fails.
	Doomed bool
}

// submitChains starts chains until the users go home. None waits for another, whose site may be down.
func (l *Load) submitChains() {
	for number := 0; ; number++ {
		l.visits.Go(func() { l.submitChain(l.draw(4, number), number%4 == 1) })
		if !backoff.Sleep(l.using, l.ChainInterval) {
			return
		}
	}
}

// submitChain submits each job of a chain at any site.
func (l *Load) submitChain(draw *rand.Rand, doomed bool) {
	chain, tag := Chain{Doomed: doomed}, fmt.Sprintf("%x", draw.Uint64())
	submit := func(body object) bool {
		o := l.do(l.working, request{
			kind: Direct, who: user(0), method: "POST", path: "/direct", body: body, // that user has no hard limit
			key: fmt.Sprint("chain-", tag, "-", len(chain.Jobs)), sites: []int{draw.IntN(len(l.Sites))}, persists: true,
			read: func(o *Op, body []byte) {
				o.Object = decode[session](body).Meta.UUID
				chain.Jobs = append(chain.Jobs, o.Object)
			},
		})
		backoff.Sleep(l.using, time.Duration(draw.IntN(1500))*time.Millisecond) // so that the next job finds it in any phase
		return o.Outcome == Acknowledged
	}
	if !submit(arrayJob(tag, doomed)) {
		return
	}
	if submit(readingJob(tag, chain.Jobs[0])) {
		submit(shellJob("true", object{"kind": ivoa.KindArrayTiming, "after": chain.Jobs[1:]}))
	}
	if !l.Forget {
		l.journal.note(func(r *Record) { r.Chains = append(r.Chains, chain) })
	}
}

// arrayJob has each run write the tag and its index.
func arrayJob(tag string, doomed bool) object {
	script := `sleep 1; echo ` + tag + `-$STARLING_ARRAY_INDEX >"$STARLING_OUTPUT/part"`
	if doomed {
		script += fmt.Sprint("; test $STARLING_ARRAY_INDEX != ", ChainRuns)
	}
	job := shellJob(script, object{"kind": ivoa.KindArrayTiming, "indices": fmt.Sprintf("1-%d%%2", ChainRuns)},
		object{"kind": "simple-volume-mount", "resource": "output", "path": "/output", "mode": "READWRITE"})
	job["storage"] = []object{{"kind": "simple-storage-resource", "meta": object{"name": "output"}, "size": object{"min": 1}}}
	return job
}

// readingJob fails unless its input is exactly what the array has written.
func readingJob(tag, array string) object {
	want := ""
	for i := range ChainRuns {
		want += fmt.Sprintf("%s-%d\n", tag, i+1)
	}
	job := shellJob(`test "$(cat "$STARLING_INPUT"/array/*/output/part; echo end)" = "`+want+`end"`, nil,
		object{"kind": "simple-volume-mount", "resource": "array", "path": "/input", "mode": "READONLY"})
	job["data"] = []object{{"kind": ivoa.KindSimpleData, "meta": object{"name": "array"}, "location": "session:" + array + "#name=array"}}
	return job
}

func shellJob(script string, timing object, volumes ...object) object {
	compute, schedule := object{"kind": kindCompute}, object{"requested": object{"duration": "PT1M"}}
	if volumes != nil {
		compute["volumes"] = volumes
	}
	if timing != nil {
		schedule["timing"] = timing
	}
	return object{
		"executable": object{"kind": ivoa.KindProcess, "command": []string{"sh", "-c", script}},
		"compute":    compute, "schedule": schedule, "costs": generousCosts(),
	}
}
