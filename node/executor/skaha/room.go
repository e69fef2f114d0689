package skaha

import (
	"cmp"
	"context"
	"encoding/json/v2"
	"errors"
	"fmt"
	"math"
	"net/http"
	"slices"
	"strconv"
	"strings"
	"time"

	"golang.org/x/sys/unix"

	"starling/api/despatch"
	"starling/node/executor/batch"
	"starling/node/executor/work"
)

// share is how much there is of something, and how much of that is taken.
type share struct{ all, taken float64 }

// within is how much there is, and how much of that is free, in whole units and up to a bound,
// where there is one. Where nobody tells how much there is, it is as much as that.
func (s share) within(bound int64) (all, free int64) {
	all, free = int64(s.all), int64(max(0, s.all-max(0, s.taken)))
	if all == 0 {
		return bound, bound
	}
	if bound > 0 {
		all = min(all, bound)
	}
	return all, min(all, free)
}

// load is that of the platform's machines together.
type load struct{ cores, memory share }

// amountOf reads a number, or one with a suffix: "2100G" is in GiB, as all are that have none.
// What is none is 0.
func amountOf(text string) float64 {
	text, scale := strings.TrimRight(strings.TrimSpace(text), "iB"), 1.0
	if n := len(text) - 1; n > 0 {
		if power := strings.IndexByte("KMGTP", text[n]); power >= 0 {
			text, scale = text[:n], math.Pow(1024, float64(power-2))
		}
	}
	number, err := strconv.ParseFloat(text, 64)
	if err != nil || !(number >= 0 && number < 1e12) {
		return 0
	}
	return number * scale
}

// loadOf reads what the platform tells of its load.
func loadOf(text string) (load, error) {
	var document struct {
		Cores struct {
			Requested work.Text `json:"requestedCPUCores"`
			Available work.Text `json:"cpuCoresAvailable"` // all that there are
			Old       work.Text `json:"coresAvailable"`
		} `json:"cores"`
		RAM struct {
			Requested work.Text `json:"requestedRAM"`
			Available work.Text `json:"ramAvailable"`
		} `json:"ram"`
	}
	if err := json.Unmarshal([]byte(text), &document); err != nil {
		return load{}, fmt.Errorf("read the platform's load: %w", err)
	}
	l := load{
		cores:  share{amountOf(string(cmp.Or(document.Cores.Available, document.Cores.Old))), amountOf(string(document.Cores.Requested))},
		memory: share{amountOf(string(document.RAM.Available)), amountOf(string(document.RAM.Requested))},
	}
	if l.cores.all == 0 {
		return load{}, errors.New("the platform doesn't report how many cores it has")
	}
	return l, nil
}

// turnover is when what others have now is expected to be free: the platform doesn't say when
// its sessions end.
const turnover = time.Hour

// maxWalltime is the 14 days after which the platform ends a headless session, less an hour for
// scheduling its pod and pulling its image, which count too.
const maxWalltime = 14*24*time.Hour - time.Hour

// measure asks for the platform's load. Where that is refused or can't be read, it returns why, and
// the size that was last reported, if any.
func (s *System) measure(ctx context.Context) (now load, unreported, err error) {
	text, err := s.ask(ctx, toMeasure, "", http.MethodGet, func(at *service) string { return at.sessions + "?view=stats" }, nil)
	if status := statusOf(err); err != nil && !s.bounded() && (status == 0 || status == http.StatusUnauthorized) {
		return load{}, nil, err // to set a capacity wouldn't help
	}
	if err == nil {
		now, err = loadOf(text)
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	if err != nil {
		return s.size, err, nil
	}
	s.size = load{cores: share{all: now.cores.all}, memory: share{all: now.memory.all}}
	return now, nil, nil
}

// bounded reports whether the operator has said how much jobs may use.
func (s *System) bounded() bool { return s.Capacity.Cores > 0 && s.Capacity.Memory > 0 }

// Room implements batch.System.
func (s *System) Room(ctx context.Context) (batch.Room, error) {
	about, err := s.offers(ctx)
	if err != nil {
		return batch.Room{}, err
	}
	now, unreported, err := s.measure(ctx)
	if err != nil {
		return batch.Room{}, err
	}
	ours, err := s.records(ctx)
	if err != nil {
		return batch.Room{}, err
	}
	for _, r := range ours { // of what is taken, that isn't others'
		if r.phase() == batch.Running {
			now.cores.taken -= amountOf(string(r.Cores))
			now.memory.taken -= amountOf(string(r.Memory))
		}
	}
	disk, err := diskOf(s.Directory)
	if err != nil {
		return batch.Room{}, err
	}
	var all, free despatch.Capacity
	all.Cores, free.Cores = now.cores.within(s.Capacity.Cores)
	all.Memory, free.Memory = now.memory.within(s.Capacity.Memory)
	if all.Cores == 0 { // nothing says how large it is, but it holds one session of the largest size
		all.Cores, free.Cores = largest(about.cores), largest(about.cores)
	}
	if all.Memory == 0 {
		all.Memory, free.Memory = largest(about.memory), largest(about.memory)
	}
	trouble := ""
	if unreported != nil && !s.bounded() {
		trouble = fmt.Sprintf("the platform doesn't report its load, so jobs share %d cores and %d GiB; set executor.skaha.capacity.cores and .memory to what they may use", all.Cores, all.Memory)
	}
	all.Storage, free.Storage = disk.within(s.Capacity.Storage)
	all.GPUs = cmp.Or(s.Capacity.GPUs, largest(about.gpus))
	if now.cores.all == 0 && statusOf(unreported) == http.StatusServiceUnavailable {
		all.GPUs = s.Capacity.GPUs // the chart's defaults, which list sizes of GPUs and give none
	}
	if s.withholdsGPUs() {
		all.GPUs, trouble = 0, cmp.Or(trouble, gpusOff)
	}
	free.GPUs = all.GPUs
	session := despatch.Capacity{Cores: largest(about.cores), Memory: largest(about.memory), Storage: all.Storage, GPUs: largest(about.gpus)}
	at, images := s.Now().UTC(), []string{"*"}
	if len(about.hosts) > 0 {
		images = nil
		for _, host := range about.hosts {
			images = append(images, host+"/*")
		}
	}
	listed := about.images
	if len(listed) > despatch.MaxListedImages { // then others are refused only when they are submitted
		listed = nil
	}
	return batch.Room{
		Capacity: all, Machines: []despatch.Capacity{session}, Images: images, ListedImages: listed, MaxWalltime: maxWalltime, Trouble: trouble,
		Expected: []despatch.Level{{From: at, Free: free}, {From: at.Add(turnover).Truncate(turnover / 4), Free: all}},
	}, nil
}

func largest(sizes []int64) int64 {
	if len(sizes) == 0 {
		return 0
	}
	return slices.Max(sizes)
}

// diskOf is the disk with a directory, in GiB.
func diskOf(directory string) (share, error) {
	var disk unix.Statfs_t
	if err := unix.Statfs(directory, &disk); err != nil {
		return share{}, fmt.Errorf("check the storage that sessions share with this machine: %w", err)
	}
	all, free := float64(disk.Blocks)*float64(disk.Bsize)/(1<<30), float64(disk.Bavail)*float64(disk.Bsize)/(1<<30)
	return share{all: all, taken: all - free}, nil
}
