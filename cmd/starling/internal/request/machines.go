package request

import (
	"errors"
	"fmt"
	"strconv"

	"starling/api/ivoa"
)

// machines asks for several machines, each with what the compute resource has so far.
func (b *builder) machines(w Wish, c *ivoa.SimpleComputeResource) {
	count := func(flag, text string) int32 {
		n, err := strconv.ParseInt(text, 10, 32)
		if text != "" && (err != nil || n < 1) {
			b.wrong(flag, fmt.Errorf("%q is not a whole number of 1 or more", text))
		}
		return int32(n)
	}
	c.Machines, c.Ranks = count("--machines", w.Machines), count("--ranks", w.Ranks)
	switch {
	case w.MPI && w.Dask:
		b.wrong("--dask", errors.New("it can't be combined with --mpi; choose one"))
	case w.MPI:
		c.Launcher = ivoa.LauncherMPI
	case w.Dask:
		c.Launcher = ivoa.LauncherDask
	case w.Steps:
		c.Launcher = ivoa.LauncherScript
	case w.Ranks != "":
		b.wrong("--ranks", errors.New("it needs --mpi or --dask; without them the command runs once on each machine"))
	}
	if c.Machines > 0 || c.Launcher != "" {
		c.Kind, c.Machines = ivoa.KindMachinesCompute, max(1, c.Machines)
	}
}
