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
	"Licenses":                        "the cluster licences that it needs are in use",
	"Prolog":                          "its machine is being prepared",
	"BeginTime":                       "it is waiting for its start time in the cluster",
	"Dependency":                      "another job must end first",
	"JobHeldUser":                     "the site has put it on hold",
	"JobHeldAdmin":                    "the site's administrator has put it on hold",
	"PartitionDown":                   "the site's partition isn't accepting jobs at present",
	"PartitionInactive":               "the site's partition isn't accepting jobs at present",
	"ReqNodeNotAvail":                 "machines that it needs are out of service or reserved",
	"NodeDown":                        "machines that it needs are out of service",
	"Nodes required for job are DOWN": "machines that it needs are busy, out of service or reserved",
	"FrontEndDown":                    "the cluster is out of service",
	"Cleaning":                        "its machine is being cleaned up",
	"SchedDefer":                      "the cluster isn't starting jobs now",
	"PowerNotAvail":                   "the cluster has no power to spare",
}

// hopeless are reasons that no waiting removes.
var hopeless = map[string]string{
	"PartitionTimeLimit":       "it asks for more time than the site's partition allows per job",
	"PartitionNodeLimit":       "it asks for more machines than the site's partition allows per job",
	"PartitionConfig":          "it asks for more than the site's partition allows per job",
	"BadConstraints":           "no machine in the cluster has the resources that it asks for",
	"InvalidAccount":           "the cluster doesn't recognise the account that the site uses for it",
	"InvalidQOS":               "the cluster doesn't recognise the quality of service that the site uses for it",
	"AccountNotAllowed":        "the site's account isn't allowed to use the partition",
	"QOSNotAllowed":            "the site's quality of service isn't allowed in the partition",
	"QOSTimeLimit":             "it asks for more time than the site's quality of service allows per job",
	"DependencyNeverSatisfied": "a job that it depends on has failed",
	"ReservationDeleted":       "its reservation no longer exists",
	"DeadLine":                 "it can't finish before its deadline",
	"MaxMemPerLimit":           "it asks for more memory than the cluster allows per job",
	"JobHoldMaxRequeue":        "the cluster has failed to start it too many times",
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
		s.Reason = "the site has reached a limit of the cluster (" + name + "); the job will start when other jobs have ended"
	default:
		s.Reason = "the cluster says " + reason
	}
	return s
}
