//go:build linux

package gang

import (
	"context"
	"errors"
	"fmt"
	"net"
	"net/netip"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"time"

	"starling/federation/backoff"
)

// A batch system chooses the machines when the job starts. They find each other in a directory that all share.

// PrepareMeeting makes that directory, for programs of any user. Its files are there from the start, since a network
// file system may remember for a while that a file is missing.
func PrepareMeeting(dir string, machines int) error {
	err := errors.Join(os.MkdirAll(dir, 0o755), os.Chmod(dir, 0o755))
	for rank := 0; rank < machines && err == nil; rank++ {
		var file *os.File
		if file, err = os.OpenFile(addressFile(dir, rank), os.O_CREATE|os.O_WRONLY, 0o666); err == nil {
			err = errors.Join(file.Chmod(0o666), file.Close())
		}
	}
	return err
}

func addressFile(dir string, rank int) string { return filepath.Join(dir, strconv.Itoa(rank)) }

// Meet leaves this machine's address there, and waits for those of all, by rank.
func Meet(ctx context.Context, dir string, rank, machines int, own netip.Addr) (hosts []string, err error) {
	if err := os.WriteFile(addressFile(dir, rank), []byte(own.String()+"\n"), 0o666); err != nil {
		return nil, err
	}
	for len(hosts) < machines {
		text, _ := os.ReadFile(addressFile(dir, len(hosts)))
		line, whole := strings.CutSuffix(string(text), "\n")
		if _, err := netip.ParseAddr(line); whole && err == nil {
			hosts = append(hosts, line)
		} else if !backoff.Sleep(ctx, 100*time.Millisecond) {
			return nil, fmt.Errorf("machine %d of the job hasn't started", len(hosts))
		}
	}
	return hosts, nil
}

// Pods describes machines that are the pods of an Indexed Job. All get the same Spec, without rank and hosts.
type Pods struct {
	Count   int    `json:"count"`
	Meeting string `json:"meeting"` // the directory
}

// meetPods completes the Spec, and returns the file that has it then.
func (s *Spec) meetPods(ctx context.Context) (file string, err error) {
	if s.Rank, err = strconv.Atoi(os.Getenv("JOB_COMPLETION_INDEX")); err != nil {
		return "", errors.New("the cluster hasn't set JOB_COMPLETION_INDEX: it needs Indexed Jobs")
	}
	own, err := podAddress()
	if err != nil {
		return "", err
	}
	if s.Hosts, err = Meet(ctx, s.Pods.Meeting, s.Rank, s.Pods.Count, own); err != nil {
		return "", err
	}
	s.Pods, file = nil, filepath.Join(s.bin(), "machines.json")
	return file, s.Write(file)
}

// podAddress is that of the pod's first network, by IPv4 if it has that.
func podAddress() (own netip.Addr, err error) {
	all, err := net.InterfaceAddrs()
	for _, its := range all {
		prefix, _ := netip.ParsePrefix(its.String())
		if ip := prefix.Addr(); ip.IsGlobalUnicast() && (!own.IsValid() || ip.Is4() && !own.Is4()) {
			own = ip
		}
	}
	if !own.IsValid() {
		return own, errors.Join(errors.New("the pod has no address at which the others could reach it"), err)
	}
	return own, nil
}
