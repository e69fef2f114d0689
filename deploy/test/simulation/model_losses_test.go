package simulation

import (
	"cmp"
	"slices"
	"time"

	"starling/federation/identity"
)

// forgotten returns why the job's first site may have been lost before the record knew of the job.
func (sc *scenario) forgotten(j *job) excuse {
	first := sc.issuer(j.id)
	return cmp.Or(sc.forgettable(j.asked, first), sc.forgettable(j.answered, first))
}

// unknown returns why no node may know a job any more. Only the archive knows one of a closed period, and before an
// upgrade is finalised, only its site knows one that has ended.
func (sc *scenario) unknown(j *job) excuse {
	sites := sc.whereabouts(j)
	gone := cmp.Or(sc.hit(dataLoss, j.asked, sites...), sc.fault(departed, time.Now(), time.Now(), sites...))
	return cmp.Or(sc.forgotten(j), gone.onlyIf(sc.since(closed|unfinalised, j.asked)))
}

// whereabouts returns the sites that may have a job, without asking any.
func (sc *scenario) whereabouts(j *job) []string {
	sites := []string{sc.issuer(j.id)}
	for _, s := range sc.startsWhere(j.owns) {
		sites = append(sites, s.site)
	}
	if len(sites) == 1 { // it has never started, so nobody has seen where it ended
		for _, s := range sc.sites {
			if j.mayRunAt(s.name) {
				sites = append(sites, s.name)
			}
		}
	}
	return sites
}

// uncounted returns why an array may have repeated a run: before an upgrade is finalised, the record lacks its first ones.
func (sc *scenario) uncounted(j *job, s start) excuse {
	id, _ := identity.ParseUUID(s.id)
	isFirstRun := (j.isArray() || j.isArrayOfOne()) && sc.since(unfinalised, time.UnixMilli(id.Milliseconds()))
	return sc.takenOver(j.asked, j.final.end(), sc.keepers(j.owner, j.id)...).onlyIf(isFirstRun)
}

// resultsLost returns the loss of a disk at a site that had run the job.
func (sc *scenario) resultsLost(j *job) excuse {
	why := anyExcuse(sc.startsWhere(j.owns), func(s start) excuse { return sc.hit(dataLoss, s.began, s.site) })
	if j.failedOnly {
		return cmp.Or(why, sc.resultsLost(j.original))
	}
	return why
}

// hopeless returns why something that the job needs may be gone for good. Such a job fails, or waits and says why.
func (sc *scenario) hopeless(j *job) excuse {
	noSiteLeft := !slices.ContainsFunc(j.sites, func(site string) bool { return sc.hit(removed, time.Time{}, site) == "" })
	return cmp.Or(
		anyExcuse(j.after, func(d dependency) excuse {
			return anyExcuse(j.meant(d), func(p *job) excuse { return cmp.Or(sc.forgotten(p), sc.resultsLost(p).onlyIf(d.reads)) })
		}),
		sc.hit(removed, time.Time{}, j.sites...).onlyIf(noSiteLeft),
		sc.fault(dataLoss, j.first().asked, time.Now(), j.storedAt...),
		sc.uploadsLost(j).onlyIf(j.uploads != nil || j.each || j.workdir),
		sc.directoryLost(j).onlyIf(j.workdir),
	)
}

// directoryLost returns why the changes of a job before this one may be gone.
func (sc *scenario) directoryLost(j *job) excuse {
	return anyExcuse(j.after, func(d dependency) excuse {
		return anyExcuse(j.meant(d), func(p *job) excuse {
			return cmp.Or(cmp.Or(sc.forgotten(p), sc.resultsLost(p)).onlyIf(p.workdir), sc.directoryLost(p))
		})
	})
}

// uploadsLost returns why both copies of the job's uploads may be gone, or the first before the second was made.
func (sc *scenario) uploadsLost(j *job) excuse {
	var sentTo []string
	for o := j; o != nil; o = o.original {
		sentTo = append(sentTo, o.askedAt)
	}
	asked := j.first().asked
	noCopy := len(sc.find(dataLoss, asked, time.Now())) > 1 || len(sc.find(outage, asked, j.answered.Add(5*time.Second))) > 0
	return sc.fault(dataLoss, asked, time.Now(), sentTo...).onlyIf(noCopy || j.original != nil)
}

// mustFail reports whether the job's owner has given it a reason to end as FAILED.
func (sc *scenario) mustFail(j *job) bool {
	for _, d := range j.after {
		if !d.anyEnd && slices.ContainsFunc(j.meant(d), func(p *job) bool { return p.final.Phase != "COMPLETED" }) {
			return true
		}
	}
	wasPreempted := slices.ContainsFunc(sc.startsWhere(j.owns), func(s start) bool { return s.end == preempted })
	return len(j.failing)+len(j.cancels)+len(j.runCancels) > 0 || j.noRestart && wasPreempted || sc.mayHaveMetLimit(j)
}

// lostOnlyAttempt returns the fault that may have ended an attempt of a job with --no-restart.
func (sc *scenario) lostOnlyAttempt(j *job, end time.Time) excuse {
	if !j.noRestart {
		return ""
	}
	sites := sc.routes(j)
	for _, index := range j.indices {
		if j.isArray() && len(sc.startsOf(j, index)) == 0 {
			sites = slices.Concat(sites, sc.keepers(j.owner, j.id+"_"+index))
		}
	}
	if j.atSite && j.machines == 1 { // it is tried again if its program never started
		return sc.fault(outage|drained, j.asked, end, sites...)
	}
	return sc.fault(outage|drained|sick, j.asked, end, sites...)
}

// inputSuperseded returns the takeover that has repeated a job whose first results this one may have been given.
func (sc *scenario) inputSuperseded(j *job) excuse {
	return anyExcuse(j.ancestors(), func(p *job) excuse {
		return anyExcuse(sc.startsWhere(p.yields), func(s start) excuse {
			return sc.interruption(p, s).onlyIf(slices.ContainsFunc(sc.startsOf(p, s.index), func(o start) bool { return o.number > s.number }))
		})
	}).onlyIf(j.readsOthers())
}

// failureExcuse returns the fault for which the manual lets the job end as FAILED.
func (sc *scenario) failureExcuse(j *job) excuse {
	const maxAttempts = 3
	end := j.final.end()
	return cmp.Or(
		sc.hopeless(j),
		anyExcuse(sc.unmountedStarts(j), func(s start) excuse { return excuse(s.String() + " had no mount") }),
		anyExcuse(j.indices, func(index string) excuse {
			starts := sc.startsOf(j, index)
			return anyExcuse(starts, func(s start) excuse {
				return cmp.Or(sc.fault(noSpace, s.began, s.ended, s.site).onlyIf(s.end == yielded), sc.interruption(j, s))
			}).onlyIf(len(starts) >= maxAttempts)
		}),
		sc.lostOnlyAttempt(j, end),
		sc.inputSuperseded(j),
		anyExcuse(j.ancestors(), func(p *job) excuse { // `leave --force` takes a site's results along
			return anyExcuse(sc.startsWhere(p.yields), func(s start) excuse { return sc.fault(departed, s.began, end, s.site) })
		}).onlyIf(j.readsOthers()),
		sc.fault(denying, j.asked, end, sc.routes(j)...).onlyIf(j.grows),
		sc.hit(dataLoss, j.asked, slices.Concat(j.sites, sc.keepers(j.owner, j.id))...).onlyIf(len(j.sites) == 1),
	)
}
