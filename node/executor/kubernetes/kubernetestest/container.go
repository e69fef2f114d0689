package kubernetestest

import (
	"context"
	"path/filepath"
	"strconv"
	"strings"
	"sync"
	"time"

	"github.com/moby/moby/api/pkg/stdcopy"
	"github.com/moby/moby/api/types/container"
	"github.com/moby/moby/api/types/mount"
	"github.com/moby/moby/client"
	core "k8s.io/api/core/v1"
	meta "k8s.io/apimachinery/pkg/apis/meta/v1"
)

// containerPrefix and a pod's name are that of its container.
const containerPrefix = "kubernetestest-"

// engineContainer is a container of the Docker engine.
type engineContainer struct {
	engine         *client.Client
	id             string
	stdout, stderr stream
	reading        sync.WaitGroup
}

// startContainer starts a pod's container.
func (c *Cluster) startContainer(ctx context.Context, pod *core.Pod, log *journal) (program, error) {
	id, err := c.make(ctx, pod)
	if err != nil {
		return nil, err
	}
	p := &engineContainer{engine: c.engine, id: id, stdout: stream{log: log}, stderr: stream{log: log}}
	if _, err := c.engine.ContainerStart(ctx, id, client.ContainerStartOptions{}); err != nil {
		p.remove(ctx)
		return nil, err
	}
	p.reading.Go(func() { p.read(ctx, true) })
	return p, nil
}

// read takes in what the container prints, as far as that is new.
func (p *engineContainer) read(ctx context.Context, follow bool) {
	said, err := p.engine.ContainerLogs(ctx, p.id, client.ContainerLogsOptions{ShowStdout: true, ShowStderr: true, Follow: follow})
	if err != nil {
		return
	}
	defer said.Close()
	p.stdout.skip, p.stderr.skip = p.stdout.seen, p.stderr.seen
	_, _ = stdcopy.StdCopy(&p.stdout, &p.stderr, said)
}

func (p *engineContainer) stop(ctx context.Context, grace time.Duration) {
	seconds := int(grace.Seconds())
	_, _ = p.engine.ContainerStop(ctx, p.id, client.ContainerStopOptions{Timeout: &seconds})
}

func (p *engineContainer) wait(ctx context.Context) core.ContainerStateTerminated {
	answer := p.engine.ContainerWait(ctx, p.id, client.ContainerWaitOptions{Condition: container.WaitConditionNotRunning})
	select {
	case <-answer.Result:
	case <-answer.Error:
	}
	defer p.remove(ctx)
	p.reading.Wait()
	p.read(ctx, false) // the engine ends what is followed before a line without an end
	p.stdout.end()
	p.stderr.end()
	got, err := p.engine.ContainerInspect(ctx, p.id, client.ContainerInspectOptions{})
	if err != nil {
		return core.ContainerStateTerminated{ExitCode: 137, Reason: "ContainerStatusUnknown"}
	}
	state := got.Container.State
	end := core.ContainerStateTerminated{ExitCode: int32(state.ExitCode), StartedAt: instant(state.StartedAt), FinishedAt: instant(state.FinishedAt)}
	if state.OOMKilled {
		end.Reason = "OOMKilled"
	}
	return end
}

func (p *engineContainer) remove(ctx context.Context) {
	_, _ = p.engine.ContainerRemove(ctx, p.id, client.ContainerRemoveOptions{Force: true, RemoveVolumes: true})
}

func instant(text string) meta.Time {
	t, _ := time.Parse(time.RFC3339Nano, text)
	return meta.NewTime(t)
}

// make makes the container of a pod.
func (c *Cluster) make(ctx context.Context, pod *core.Pod) (id string, err error) {
	its := pod.Spec.Containers[0]
	variables := map[string]string{}
	config := &container.Config{Image: its.Image, WorkingDir: its.WorkingDir}
	if s := pod.Spec.SecurityContext; s != nil && s.RunAsUser != nil {
		config.User = strconv.FormatInt(*s.RunAsUser, 10)
	}
	for _, v := range its.Env {
		variables[v.Name] = expand(v.Value, variables)
		config.Env = append(config.Env, v.Name+"="+variables[v.Name])
	}
	for _, word := range its.Command {
		config.Entrypoint = append(config.Entrypoint, expand(word, variables))
	}
	for _, word := range its.Args {
		config.Cmd = append(config.Cmd, expand(word, variables))
	}
	network, err := c.networkOf(ctx, pod)
	if err != nil {
		return "", err
	}
	host := &container.HostConfig{
		CapDrop: []string{"ALL"}, SecurityOpt: []string{"no-new-privileges"}, NetworkMode: network,
		LogConfig: container.LogConfig{Type: "local"},
		Resources: container.Resources{
			Memory: its.Resources.Limits.Memory().Value(), MemorySwap: its.Resources.Limits.Memory().Value(),
			NanoCPUs: min(its.Resources.Limits.Cpu().Value(), 2) * 1e9,
		},
	}
	for _, m := range its.VolumeMounts {
		if source, readOnly := c.source(pod, m); source != "" {
			host.Mounts = append(host.Mounts, mount.Mount{Type: mount.TypeBind, Source: source, Target: m.MountPath, ReadOnly: m.ReadOnly || readOnly})
		} else if m.MountPath == "/dev/shm" {
			host.ShmSize = its.Resources.Limits.Memory().Value()
		} else {
			host.Mounts = append(host.Mounts, mount.Mount{Type: mount.TypeTmpfs, Target: m.MountPath})
		}
	}
	made, err := c.engine.ContainerCreate(ctx, client.ContainerCreateOptions{Name: containerPrefix + pod.Name, Config: config, HostConfig: host})
	return made.ID, err
}

// source is what a mount has, and whether its claim is read-only; "": an empty directory.
func (c *Cluster) source(pod *core.Pod, m core.VolumeMount) (path string, readOnly bool) {
	for _, v := range pod.Spec.Volumes {
		if claim := v.PersistentVolumeClaim; v.Name == m.Name && claim != nil {
			if dir, is := c.claims.Load(claim.ClaimName); is {
				return filepath.Join(dir.(string), m.SubPath), claim.ReadOnly
			}
		}
	}
	return "", false
}

// expand replaces $(NAME) by a variable that there is, and $$ by $.
func expand(text string, variables map[string]string) string {
	var out strings.Builder
	for rest := text; rest != ""; {
		before, after, found := strings.Cut(rest, "$")
		out.WriteString(before)
		if !found {
			break
		}
		rest = after
		if escaped, is := strings.CutPrefix(rest, "$"); is {
			out.WriteString("$")
			rest = escaped
			continue
		}
		name, behind, closed := strings.Cut(strings.TrimPrefix(rest, "("), ")")
		if value, known := variables[name]; strings.HasPrefix(rest, "(") && closed && known {
			out.WriteString(value)
			rest = behind
			continue
		}
		out.WriteString("$")
	}
	return out.String()
}
