//go:build linux

package slurm

import (
	"context"
	"errors"
	"fmt"
	"net"
	"net/netip"
	"regexp"
	"slices"
	"strings"

	"starling/api/despatch"
	"starling/node/executor/batch"
	"starling/node/executor/process"
)

// Connectors implements batch.Connecter: the node leads users to the machine that runs the job,
// where the program says that it listens.
func (s *System) Connectors(ctx context.Context, job *batch.Job) (batch.Reach, error) {
	return s.accountOfJob(job).reach(ctx, job)
}

func (a ownAccount) reach(_ context.Context, job *batch.Job) (reach batch.Reach, err error) {
	reach.Ways, reach.Notes, reach.Changes = process.Connectors(job.Attempt, job.Run.Executable, a.Process)
	return reach, nil
}

// reach takes only an address of the job's own machine: the user could otherwise send the node anywhere in the cluster.
func (a mappedAccount) reach(ctx context.Context, job *batch.Job) (batch.Reach, error) {
	inPlace := ownAccount{a.System}
	if reach, err := inPlace.reach(ctx, job); !reach.Changes {
		return reach, err
	}
	if err := a.mirror(ctx, job, 0, process.ListeningFile); err != nil {
		return batch.Reach{}, err
	}
	reach, err := inPlace.reach(ctx, job)
	if len(reach.Ways) == 0 {
		return reach, err
	}
	own, err := a.addressesOf(ctx, job.Name)
	reach.Ways = slices.DeleteFunc(reach.Ways, func(way despatch.Connector) bool {
		_, origin, _ := strings.Cut(way.Origin, "://")
		at, _ := netip.ParseAddrPort(origin)
		isForeign := !slices.Contains(own, at.Addr())
		if isForeign {
			reach.Notes = append(reach.Notes, fmt.Sprintf("port %s can't be reached: Slurm knows the job's machine by another address (NodeAddr, NodeHostname)", way.Name))
		}
		return isForeign
	})
	return reach, err
}

var machineHost = regexp.MustCompile(`\bNode(?:Addr|HostName)=(\S+)`)

// addressesOf returns those by which Slurm knows the first machine of a running job.
func (s *System) addressesOf(ctx context.Context, name string) (all []netip.Addr, err error) {
	if known, is := s.addresses.Get(name); is {
		return known, nil
	}
	jobs, err := s.jobs(ctx, name)
	at := slices.IndexFunc(jobs, func(j listed) bool { return j.state == "RUNNING" && len(expandHosts(j.machine)) > 0 })
	if at < 0 {
		return nil, errors.Join(errors.New("the job isn't running in Slurm at the moment"), err)
	}
	text, err := s.run(ctx, "", "scontrol", "--all", "--oneliner", "show", "node", expandHosts(jobs[at].machine)[0])
	for _, host := range machineHost.FindAllStringSubmatch(text, 2) {
		found, _ := net.DefaultResolver.LookupNetIP(ctx, "ip", host[1]) // one of the two names will do
		for _, address := range found {
			all = append(all, address.Unmap())
		}
	}
	if len(all) == 0 {
		return nil, errors.Join(errors.New("the job's machine has no address"), err)
	}
	s.addresses.Add(name, all)
	return all, nil
}
