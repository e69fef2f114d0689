package api

import (
	"fmt"

	"starling/api/wire"
)

// loadAnswer says how full a site is, and what a user can do if a job can't start there.
func loadAnswer(e nodeEntry) string {
	const findOffers = " `starling offers` shows where and when a job can start."
	site := "Site " + e.Name
	switch {
	case !e.Alive:
		return site + " is offline." + findOffers
	case e.Broker != nil:
		return site + " doesn't run Starling, and doesn't publish its load." + findOffers
	case e.Availability == nil:
		return site + " has not reported its load yet. Try again in a few seconds."
	case e.Executors == 0:
		return site + " can't run jobs: no executor is connected. Tell the site's operators."
	case e.Sick:
		return site + " can't run jobs: all its executors are sick. Tell the site's operators."
	case e.Closed:
		return site + " starts no new jobs at present" + jobCounts(e.Availability) + "." + findOffers
	}
	load := fmt.Sprintf("%d of %d cores are in use%s.", e.Capacity.Cores-e.Free.Cores, e.Capacity.Cores, jobCounts(e.Availability))
	switch {
	case e.Free.Cores == 0 && e.Running == 0:
		return site + " runs no jobs, but its cores are reserved or out of service" + jobCounts(e.Availability) + "." + findOffers
	case e.Free.Cores == 0:
		return site + " is full: " + load + findOffers
	case e.Free.Memory == 0 && e.Capacity.Memory > 0:
		return site + " has no free memory, although only " + load + findOffers
	case e.Queue > 0:
		return site + " has free cores: " + load + " `starling queue` shows why jobs wait."
	case e.Running == 0 && e.Free.Cores == e.Capacity.Cores:
		return site + " is idle: " + load
	}
	return site + " has free cores: " + load
}

// jobCounts is a clause such as ", with 2 jobs running and 1 waiting". It is empty for a site without jobs.
func jobCounts(a *wire.Availability) string {
	with := func(n int, state string) string {
		if n == 1 {
			return ", with 1 job " + state
		}
		return fmt.Sprintf(", with %d jobs %s", n, state)
	}
	switch {
	case a.Running > 0 && a.Queue > 0:
		return fmt.Sprintf("%s and %d waiting", with(a.Running, "running"), a.Queue)
	case a.Running > 0:
		return with(a.Running, "running")
	case a.Queue > 0:
		return with(a.Queue, "waiting")
	}
	return ""
}
