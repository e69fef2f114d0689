package xrootd

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"syscall"
	"testing"

	"golang.org/x/sys/unix"

	"starling/deploy/test/launch"
)

// programVariable names the program under test, for the tests' process within the namespaces.
const programVariable = "XROOTD_TEST_PROGRAM"

// XRootD can't be bound to one address, and trusts only the system's authorities with its issuer. So the tests
// run again in namespaces of their own, with nothing but loopback, and with mounts that nobody else sees.
func TestMain(m *testing.M) {
	run := inNamespaces
	if os.Getenv(programVariable) != "" {
		run = func() (int, error) {
			if err := isolate(); err != nil {
				return 1, err
			}
			return m.Run(), nil
		}
	}
	status, err := run()
	if err != nil {
		fmt.Fprintln(os.Stderr, err)
	}
	os.Exit(status)
}

func inNamespaces() (int, error) {
	dir, err := os.MkdirTemp("", "starling-xrootd-")
	if err != nil {
		return 1, err
	}
	defer os.RemoveAll(dir)
	program := filepath.Join(dir, "starling")
	if err := launch.Build(context.Background(), program); err != nil {
		return 1, err
	}
	tests := exec.Command("/proc/self/exe", os.Args[1:]...)
	tests.Env, tests.Stdout, tests.Stderr = append(os.Environ(), programVariable+"="+program), os.Stdout, os.Stderr
	tests.SysProcAttr = &syscall.SysProcAttr{Unshareflags: syscall.CLONE_NEWNET | syscall.CLONE_NEWNS, Pdeathsig: syscall.SIGKILL}
	err = tests.Run()
	if errors.Is(err, fs.ErrPermission) {
		return 1, fmt.Errorf("these tests make namespaces, and need root: %w", err)
	}
	if err != nil {
		return 1, err
	}
	return 0, nil
}

// isolate brings loopback up.
func isolate() error {
	socket, err := unix.Socket(unix.AF_INET, unix.SOCK_DGRAM, 0)
	if err != nil {
		return err
	}
	defer unix.Close(socket)
	request, err := unix.NewIfreq("lo")
	if err != nil {
		return err
	}
	request.SetUint16(unix.IFF_UP | unix.IFF_LOOPBACK | unix.IFF_RUNNING)
	return unix.IoctlIfreq(socket, unix.SIOCSIFFLAGS, request)
}
