package asking

import (
	"context"
	"strings"

	"starling/cmd/starling/internal/cli"
	"starling/cmd/starling/internal/request"
	"starling/cmd/starling/internal/request/sbatch"
)

// AsSbatch makes the request that of a script with options of sbatch. Its directory is the current one, or one above
// it that a predecessor has: drivers submit some steps from subdirectories.
func (q *Request) AsSbatch(ctx context.Context, a *cli.App, script string, options []sbatch.Directive) error {
	text, err := readScript(script)
	if err != nil {
		return err
	}
	if text = strings.TrimPrefix(text, request.ByteOrderMark); !strings.HasPrefix(text, "#!") {
		return cli.Usage("%s is not a job script: begin it with #!/bin/bash", script)
	}
	chain, err := NewChain(a)
	if err != nil {
		return err
	}
	q.sbatch, q.Wish.Workdir = append([]sbatch.Directive{}, options...), "."
	head, _ := sbatch.Read(text) // building the request reports it
	for _, typed := range sbatch.Predecessors(append(head, options...)) {
		id, err := a.Find(ctx, chain.client, typed)
		if err != nil {
			return err
		}
		s, err := chain.client.Session(ctx, id)
		if err != nil {
			return err
		}
		dir, err := chain.Workdir(ctx, s)
		if err != nil {
			return err
		}
		if below, inside := request.Within(dir, "."); dir != "" && inside {
			if below != "." {
				q.Wish.Workdir, q.Wish.Chdir = dir, below
			}
			break
		}
	}
	return nil
}
