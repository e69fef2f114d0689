package kubernetes

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"net"
	"net/http"
	"runtime"
	"slices"
	"strings"
	"time"

	"starling/api/shell"
	"starling/federation/backoff"
	"starling/node/executor/batch"
	"starling/node/executor/container"
	"starling/node/executor/kubernetes/kube"
	"starling/node/executor/meter"
	"starling/node/executor/podagent"
)

// hasAgent reports whether the agent can run in an executable's container.
func (s *System) hasAgent(e *container.Executable) bool {
	return s.Program != "" && e.Image.Platform.Complete().Architecture == runtime.GOARCH
}

// separatePIDs gives a container that shares a directory process ids of its own, if the agent starts its program.
func (s *System) separatePIDs(c *kube.Container, order *batch.Job, e *container.Executable) {
	switch {
	case len(order.Mounts.Live()) == 0:
	case !s.hasAgent(e):
		order.WarnOfEqualPIDs(errors.New("its container doesn't have Starling's agent"))
	case !s.apart(order, e):
		order.WarnOfEqualPIDs(errors.New("on Kubernetes only a command that begins with sh or bash gets its own process ids"))
	default:
		name, value, _ := strings.Cut(podagent.PIDVariable(order.Serial()), "=")
		c.Env = append(c.Env, kube.Variable{Name: name, Value: value})
	}
}

// mounts reports whether a pod's program has a mount at path. An earlier release may have made the pod.
func mounts(pod *kube.Pod, path string) bool {
	return slices.ContainsFunc(pod.Spec.Containers, func(c kube.Container) bool {
		return c.Name == mainContainer && slices.ContainsFunc(c.Mounts, func(m kube.Mount) bool { return m.Path == path })
	})
}

// Shell implements batch.ShellRunner.
func (s *System) Shell(ctx context.Context, order *batch.Job, c shell.Command) (status int, err error) {
	pod, err := s.podOf(ctx, order.Name)
	switch {
	case err != nil:
		return 0, fmt.Errorf("find the job's pod: %w", err)
	case pod == nil || pod.Container(mainContainer).State.Running == nil:
		return 0, shell.ErrJobEnded
	case !mounts(pod, podagent.Path):
		return 0, errors.New("this site can't open a shell in this job: its container doesn't have Starling's agent")
	}
	err = s.api.Exec(ctx, s.podPath(pod), mainContainer, podagent.CommandLine(podagent.Shell), func(conn net.Conn) (err error) {
		status, err = shell.Run(ctx, conn, c)
		return err
	})
	if kube.Is(err, http.StatusForbidden) {
		return 0, errors.New("this site's cluster doesn't allow shells; its operator can give Starling permission to get and create pods/exec")
	}
	return status, err
}

// The pause between two measurements is a tenth of the program's age, within these bounds.
const (
	minMeasurePause = time.Second
	maxMeasurePause = 5 * time.Second
)

// measure records what a pod's program uses until ctx is done, over one connection to an agent.
func (s *System) measure(ctx context.Context, order *batch.Job, pod *kube.Pod) {
	m := meter.New(string(order.Dir), meter.SharedDisk, meter.Read(string(order.Dir)))
	defer m.Save()
	for retry := (backoff.Backoff{Min: minMeasurePause, Max: 10 * time.Minute}); retry.Wait(ctx); {
		err := s.api.Exec(ctx, s.podPath(pod), mainContainer, podagent.CommandLine(podagent.Measure), func(agent net.Conn) error {
			return sample(ctx, agent, m, startOf(*pod))
		})
		s.Logger.Debug("a job's usage is no longer measured", "job", order.Name, "error", err)
		if kube.Is(err, http.StatusForbidden) {
			return
		}
	}
}

func sample(ctx context.Context, agent net.Conn, m *meter.Meter, started time.Time) error {
	for answers := bufio.NewReader(agent); ctx.Err() == nil; {
		if _, err := agent.Write([]byte{'\n'}); err != nil {
			return err
		}
		line, err := answers.ReadSlice('\n')
		if err != nil {
			return err
		}
		var cpu time.Duration
		var memory int64
		if _, err := fmt.Sscan(string(line), &cpu, &memory); err != nil {
			return err
		}
		m.Add(time.Since(started), cpu, max(0, memory))
		backoff.Sleep(ctx, min(max(time.Since(started)/10, minMeasurePause), maxMeasurePause))
	}
	return nil
}
