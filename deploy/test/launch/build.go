package launch

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"syscall"
)

// Build builds starling as tests want it: all with the same flags, so that it is compiled
// and linked once for all packages of tests. `go run` keeps what it has linked, and links
// nothing that it has; `go build` links it again for every test.
func Build(ctx context.Context, to string, flags ...string) error {
	if len(flags) == 0 { // or it is another program
		defer alone()()
	}
	return build(ctx, "starling/cmd/starling", to, flags...)
}

// BuildAsUser builds starling-as-user where an executor looks for it that has a path.
func BuildAsUser(ctx context.Context, executor string) (path string, err error) {
	path = filepath.Join(executor, "../../libexec/starling-as-user")
	if err := os.MkdirAll(filepath.Dir(path), 0o755); err != nil {
		return "", err
	}
	return path, build(ctx, "starling/cmd/starling-as-user", path)
}

func build(ctx context.Context, program, to string, flags ...string) error {
	args := append(append([]string{"run"}, flags...), "-trimpath", "-buildvcs=false", "-exec", "cp", program, to)
	build := exec.CommandContext(ctx, "go", args...)
	build.Env = append(os.Environ(), "CGO_ENABLED=0", "GOGC=400") // static, as images want it; more memory for less time
	if said, err := build.CombinedOutput(); err != nil {
		return fmt.Errorf("build starling: %w:\n%s", err, said)
	}
	return nil
}

// Install builds starling as users have it: a small program for what they type most, which starts
// the one beside it for the rest.
func Install(ctx context.Context, to string) error {
	return errors.Join(Build(ctx, to, "-tags", "client"), Build(ctx, to+"-node"))
}

// alone waits until nobody else builds this repository's program, until it is released:
// several packages of tests begin at the same time, and would all link the same. Where there
// is no lock, they do.
func alone() (release func()) {
	dir, err := os.Getwd()
	for ; err == nil && dir != filepath.Dir(dir); dir = filepath.Dir(dir) {
		if _, err := os.Stat(filepath.Join(dir, "go.mod")); err != nil { // which go locks itself
			continue
		}
		if repository, err := os.Open(dir); err == nil {
			_ = syscall.Flock(int(repository.Fd()), syscall.LOCK_EX)
			return func() { _ = repository.Close() }
		}
	}
	return func() {}
}
