//go:build linux

package slurm

import (
	"slices"
	"strings"

	"starling/node/executor/batch"
)

// reasons say in plain words why a job waits, by Slurm's names for it.
var reasons = map[string]string{
	"Resources":                       "the cluster's machines are busy",
	"Priority":                        "other jobs are ahead of it in the cluster's queue",
	"Reservation":                     "its reservation hasn't begun yet",
	"Licenses":                        "the cluster's licences that it needs are in use",
	"Prolog":                          "its machine is being prepared",
	"BeginTime":                       "it waits for its start time in the cluster",
	"Dependency":                      "another job must end first",
	"JobHeldUser":                     "the site holds it back",
	"JobHeldAdmin":                    "the site's administrator holds it back",
	"PartitionDown":                   "the site's partition takes no jobs now",
	"PartitionInactive":               "the site's partition takes no jobs now",
	"ReqNodeNotAvail":                 "machines that it needs are out of service or reserved",
	"NodeDown":                        "machines that it needs are out of service",
	"Nodes required for job are DOWN": "machines that it needs are busy, out of service or reserved",
	"FrontEndDown":                    "the cluster is out of service",
	"Cleaning":                        "its machine is being cleared up",
	"SchedDefer":                      "the cluster isn't starting jobs now",
	"PowerNotAvail":                   "the cluster has no power to spare",
}

// hopeless are reasons that no waiting removes.
var hopeless = map[string]string{
	"PartitionTimeLimit":       "it asks for more time than the site's partition gives a job",
	"PartitionNodeLimit":       "it asks for more machines than the site's partition gives a job",
	"PartitionConfig":          "it asks for more than the site's partition gives a job",
	"BadConstraints":           "no machine of the cluster has what it asks for",
	"InvalidAccount":           "the cluster doesn't know the site's account for it",
	"InvalidQOS":               "the cluster doesn't know the site's quality of service for it",
	"AccountNotAllowed":        "the site's account isn't admitted to the partition",
	"QOSNotAllowed":            "the site's quality of service isn't admitted to the partition",
	"QOSTimeLimit":             "it asks for more time than the site's quality of service gives a job",
	"DependencyNeverSatisfied": "a job that it depends on has failed",
	"ReservationDeleted":       "its reservation is gone",
	"DeadLine":                 "it can't end before its deadline",
	"MaxMemPerLimit":           "it asks for more memory than the cluster gives a job",
	"JobHoldMaxRequeue":        "the cluster has tried too often to start it",
	"JobLaunchFailure":         "the cluster can't start it",
}

// dependsOnPartition reports whether another partition may take a job that is hopeless in one.
func dependsOnPartition(reason string) bool {
	return !slices.Contains([]string{
		"InvalidAccount", "InvalidQOS", "DependencyNeverSatisfied", "ReservationDeleted", "DeadLine", "JobHoldMaxRequeue", "JobLaunchFailure",
	}, reason)
}

// explain says why a job waits, and whether it will for ever.
func explain(reason string) (s batch.Status) {
	name, _, _ := strings.Cut(reason, ",") // ReqNodeNotAvail, UnavailableNodes:n1
	if text, found := reasons[name]; found {
		s.Reason = text
		return s
	}
	if text, found := hopeless[name]; found {
		s.Reason, s.Hopeless = text, true
		return s
	}
	limit := strings.HasPrefix(name, "QOS") || strings.HasPrefix(name, "Assoc") || strings.HasPrefix(name, "Max")
	switch {
	case name == "" || name == "None" || name == "(null)":
	case limit && (strings.Contains(name, "PerJob") || strings.Contains(name, "PerNode") || strings.HasPrefix(name, "QOSMin")):
		s.Reason, s.Hopeless = beyond(name), true
	case limit && (strings.Contains(name, "Minutes") && !strings.Contains(name, "RunMinutes") || strings.Contains(name, "GrpWall")):
		s.Reason = "the site has used up its allocation in the cluster (" + name + "); the cluster's administrator must renew it"
	case limit:
		s.Reason = "the site has reached a limit of the cluster (" + name + "); it begins when other jobs have ended"
	default:
		s.Reason = "the cluster says " + reason
	}
	return s
}
