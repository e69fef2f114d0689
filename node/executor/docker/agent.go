package docker

import (
	"errors"

	"github.com/moby/moby/api/types/mount"
	"github.com/moby/moby/client"

	"starling/node/executor/container"
	"starling/node/executor/podagent"
	"starling/node/executor/work"
)

// separatePIDs gives a container that shares a directory process ids of its own. The agent does so, in the place of the
// engine's init.
func (j *job) separatePIDs(plan client.ContainerCreateOptions, e *container.Executable, image *picture) {
	program := image.config().Program(string(e.Entrypoint), work.Strings(e.Command))
	if j.Serial() == 0 || len(program) == 0 { // the engine refuses the second
		return
	}
	agent, err := j.agent()
	if err != nil {
		j.WarnOfEqualPIDs(err)
		return
	}
	plan.Config.Entrypoint, plan.Config.Cmd = podagent.CommandLine(podagent.Init), program
	plan.Config.Env = append(plan.Config.Env, podagent.PIDVariable(j.Serial()))
	plan.HostConfig.Init = new(false)
	plan.HostConfig.Mounts = append(plan.HostConfig.Mounts, readOnlyFile(agent, podagent.Path))
}

func (j *job) agent() (string, error) {
	if j.Agent == nil {
		return "", errors.New("the executor has no agent")
	}
	path, err := j.Agent()
	if err != nil {
		return "", err
	}
	return path, podagent.CheckProgram(path)
}

func readOnlyFile(source, target string) mount.Mount {
	return mount.Mount{Type: mount.TypeBind, Source: source, Target: target, ReadOnly: true}
}
