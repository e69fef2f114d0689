package dispatch

import (
	"context"
	"fmt"
	"path"
	"reflect"
	"slices"
	"strings"

	"starling/accounting"
	"starling/api/despatch"
	"starling/api/ivoa/imagename"
	"starling/api/wire"
	"starling/federation/identity"
	"starling/node/audit"
	"starling/node/broker/booking"
	"starling/node/broker/request"
	"starling/node/engine"
	"starling/node/problem"
	"starling/node/site"
	"starling/node/store"
	"starling/scheduling"
)

// Bounds of what executors register.
const (
	maxExecutors = 10_000
	maxKinds     = 200
	maxName      = 200
	maxHolding   = 100_000
	maxExpected  = 500
	maxTrouble   = 500
	maxMachines  = 100
	// maxLeaseSeconds is a day.
	maxLeaseSeconds = 24 * 3600
)

// Register registers an executor, or renews or changes its registration. An
// executor is known by its name and whose token it has. Created is set for a
// new one.
func (svc *Service) Register(ctx context.Context, caller identity.Caller, r despatch.Registration) (answer despatch.Registered, created bool, err error) {
	builtIn, err := svc.mayRegister(caller)
	if err != nil {
		return answer, false, err
	}
	if err := checkRegistration(r); err != nil {
		return answer, false, err
	}
	messages, err := checkKinds(r.Kinds)
	if err != nil {
		return answer, false, err
	}
	if r.Capacity == (despatch.Capacity{}) {
		messages = append(messages, "this executor will get no work, since it has no capacity: register how many cores, and how many GiB of memory and storage it has")
	} else if r.Capacity.Cores == 0 {
		messages = append(messages, "this executor will get no work that needs cores, since its capacity has none: register how many cores it has")
	}
	if err := svc.checkOrigins(builtIn, r.Origins); err != nil {
		return answer, false, err
	}
	if err := svc.checkShared(&r); err != nil {
		return answer, false, err
	}
	admitEngines(builtIn, &r)
	if err := svc.checkRunTokens(builtIn, r.Kinds); err != nil {
		return answer, false, err
	}
	if err := svc.Engine.Writable(); err != nil {
		return answer, false, err
	}
	holding := r.Holding
	r.Holding = nil // of this moment only
	err = svc.Engine.Do(ctx, func(tx *engine.Tx) error {
		var e *booking.Executor
		if e, created, err = svc.register(tx, caller, builtIn, r); err != nil {
			return err
		}
		svc.booking.NoteOutageOf(tx, e)
		if holding != nil {
			svc.loseAllBut(tx, holding, e)
		}
		kept := *e.Executor
		tx.Store(func(disk *store.Tx) error { return disk.PutExecutor(&kept) })
		if created && !builtIn {
			tx.Record(svc.audit.Allowed(audit.Event{
				Caller: caller, Action: audit.ActionRegister, Object: audit.Object("executor", kept.ID), Rule: audit.RuleOfRole(identity.RoleExecutor),
			}))
		}
		svc.serve(tx, e.Pool)
		answer = despatch.Registered{UUID: kept.ID.String(), RenewSeconds: booking.RenewSeconds, Messages: messages, Protocol: despatch.Protocol}
		if answer.Estimates = r.Estimates; r.Estimates && created {
			svc.expectEstimates(kept.ID)
		}
		return nil
	})
	if err != nil {
		return despatch.Registered{}, false, err
	}
	return answer, created, nil
}

func checkRegistration(r despatch.Registration) error {
	invalid := func(field, format string, values ...any) error {
		return &problem.Problem{Code: problem.CodeInvalid, Field: field, Detail: fmt.Sprintf(format, values...)}
	}
	switch {
	case strings.TrimSpace(r.Name) == "" || len(r.Name) > maxName:
		return invalid("/name", "the executor's name must be 1 to %d bytes long", maxName)
	case len(r.Instance) > maxName:
		return invalid("/instance", "the instance must be at most %d bytes long", maxName)
	case len(r.Kinds) == 0 || len(r.Kinds) > maxKinds || len(r.Schemes) > maxKinds:
		return invalid("/kinds", "an executor must list 1 to %d kinds", maxKinds)
	case len(r.Holding) > maxHolding:
		return invalid("/holding", "%d attempts; an executor can have at most %d at a time", len(r.Holding), maxHolding)
	case r.LeaseSeconds < 0 || r.LeaseSeconds > maxLeaseSeconds:
		return invalid("/leaseSeconds", "the lease must be 1 to %d seconds, or 0 for the node's default", maxLeaseSeconds)
	case r.MaxWalltimeSeconds < 0 || r.MaxWalltimeSeconds > int64(scheduling.MaxSpan/scheduling.Second):
		return invalid("/maxWalltimeSeconds", "%d is not a valid time limit; leave it out if there is none", r.MaxWalltimeSeconds)
	case len(r.ListedImages) > despatch.MaxListedImages:
		return invalid("/listedImages", "%d images; at most %d", len(r.ListedImages), despatch.MaxListedImages)
	case len(r.ImageDirectories) > maxKinds:
		return invalid("/imageDirectories", "%d directories; at most %d", len(r.ImageDirectories), maxKinds)
	case len(r.Engines) > maxKinds:
		return invalid("/engines", "%d engines; at most %d", len(r.Engines), maxKinds)
	case len(r.Trouble) > maxTrouble:
		return invalid("/trouble", "%d bytes; at most %d", len(r.Trouble), maxTrouble)
	case len(r.Faults) > maxKinds:
		return invalid("/faults", "%d faults; at most %d", len(r.Faults), maxKinds)
	case len(r.AwayMachines) > maxMachines:
		return invalid("/awayMachines", "%d sizes; at most %d", len(r.AwayMachines), maxMachines)
	case len(r.Expected) > maxExpected:
		return invalid("/expected", "%d levels; at most %d", len(r.Expected), maxExpected)
	case !slices.IsSortedFunc(r.Expected, func(x, y despatch.Level) int { return x.From.Compare(y.From) }):
		return invalid("/expected", "the levels must be in chronological order")
	case len(r.Windows) > scheduling.MaxWindows:
		return invalid("/windows", "%d windows; at most %d", len(r.Windows), scheduling.MaxWindows)
	}
	if err := checkFabric(r.Fabric); err != nil {
		return err
	}
	if err := despatch.CheckAttributes(r.Attributes); err != nil {
		return invalid("/attributes", "%v", err)
	}
	if err := Recordable(accounting.Owners{User: accounting.Party{ID: "x"}}, r.Name); err != nil {
		return invalid("/name", "%v", err)
	}
	if len(r.InPlace) > maxKinds || slices.ContainsFunc(r.InPlace, func(dir string) bool { return !path.IsAbs(dir) || len(dir) > despatch.MaxName }) {
		return invalid("/inPlace", "list at most %d directories, by their absolute paths", maxKinds)
	}
	if len(r.Live) > maxKinds || slices.ContainsFunc(r.Live, func(dir string) bool { return len(dir) > despatch.MaxName }) {
		return invalid("/live", "list at most %d directories, by their absolute paths", maxKinds)
	}
	if len(r.InPlace) > 0 && !slices.Contains(r.Kinds, despatch.KindListing) {
		return invalid("/inPlace", "an executor that reads data in place must also list %s among its kinds", despatch.KindListing)
	}
	if len(r.Images) > maxKinds {
		return invalid("/images", "%d patterns; at most %d", len(r.Images), maxKinds)
	}
	for i, pattern := range r.Images {
		if strings.TrimSpace(pattern) == "" || len(pattern) > imagename.MaxLocation {
			return invalid(fmt.Sprintf("/images/%d", i), "a pattern must be 1 to %d bytes long", imagename.MaxLocation)
		}
	}
	for i, k := range slices.Concat(r.Kinds, r.Schemes) {
		if k == "" || len(k) > 500 {
			return invalid(fmt.Sprintf("/kinds/%d", i), "a kind must be a URI of 1 to 500 bytes")
		}
	}
	if len(r.Machines) > maxMachines {
		return invalid("/machines", "%d machine sizes; at most %d are allowed: leave out sizes that fit within another size", len(r.Machines), maxMachines)
	}
	for i, c := range slices.Concat([]despatch.Capacity{r.Capacity}, r.Machines) {
		path := "/capacity"
		if i > 0 {
			path = fmt.Sprintf("/machines/%d", i-1)
		}
		for name, amount := range map[string]int64{"cores": c.Cores, "memory": c.Memory, "storage": c.Storage, "gpus": c.GPUs} {
			if amount < 0 || amount > request.MaxAmount {
				return invalid(path+"/"+name, "%d is no capacity", amount)
			}
		}
	}
	for i, w := range r.Windows {
		if !w.Start.Before(w.End) {
			return invalid(fmt.Sprintf("/windows/%d", i), "the window ends before it begins")
		}
	}
	return nil
}

// register finds or makes an executor and gives it what it registered.
func (svc *Service) register(tx *engine.Tx, caller identity.Caller, builtIn bool, r despatch.Registration) (e *booking.Executor, created bool, err error) {
	if known := svc.known(tx, caller, builtIn, r); known != nil {
		return known, false, svc.renew(tx, known, r)
	}
	if len(svc.booking.Executors(tx)) >= maxExecutors {
		return nil, false, problem.OfNode(problem.CodeLimit, "has %d executors, which is the maximum", maxExecutors)
	}
	now := tx.Now()
	record := &store.Executor{ID: svc.Mint.New(now), Owner: caller.User, BuiltIn: builtIn, Registration: r, Seen: now}
	pool := identity.UUID{}
	if record.OnItsOwn() {
		pool = record.ID
		if err := svc.booking.OpenPool(tx, pool, scheduling.Resources(r.Capacity), WindowsOf(r)...); err != nil {
			return nil, false, &problem.Problem{Code: problem.CodeInvalid, Field: "/windows", Detail: err.Error()}
		}
	}
	svc.Log.Info("an executor has registered", "executor", record.ID.String(), "name", r.Name, "builtIn", builtIn)
	e = svc.booking.Pools(tx)[pool].Enrol(tx, record)
	if record.OnItsOwn() { // there may be maintenance
		if err := e.Pool.Occupy(tx, scheduling.Resources(r.Capacity), site.MachinesOf(r), OccupiedBy(r), WindowsOf(r)...); err != nil {
			svc.Log.Error("an executor can't be closed for maintenance", "executor", record.ID.String(), "error", err)
		}
	}
	svc.booking.ExecutorsChanged(tx)
	e.Pool.Free(tx)
	return e, true, nil
}

// known finds the executor that registers again. One that doesn't say which instance it is
// is taken for any of its name.
func (svc *Service) known(tx *engine.Tx, caller identity.Caller, builtIn bool, r despatch.Registration) (found *booking.Executor) {
	for _, e := range svc.booking.Executors(tx) {
		if e.Registration.Name != r.Name || e.BuiltIn != builtIn || !audit.Drives(caller, e.Owner, builtIn) {
			continue
		}
		if e.Registration.Instance == r.Instance {
			return e
		}
		if e.Registration.Instance == "" || r.Instance == "" {
			found = e
		}
	}
	return found
}

// renew takes a registration that has come again.
func (svc *Service) renew(tx *engine.Tx, e *booking.Executor, r despatch.Registration) error {
	// Most renewals change nothing, and a large site has dozens a second. What a batch system expects changes with time.
	if e.Heard(tx.Now()); !e.Returned && len(r.Expected) == 0 && reflect.DeepEqual(e.Registration, r) {
		return nil
	}
	changed := *e.Executor
	changed.Registration, changed.Left = r, 0
	before := e.Executor
	e.Executor = &changed
	if !e.Pool.ID.IsZero() {
		if err := e.Pool.Occupy(tx, scheduling.Resources(r.Capacity), site.MachinesOf(r), OccupiedBy(r), WindowsOf(r)...); err != nil {
			e.Executor = before
			return &problem.Problem{Code: problem.CodeInvalid, Field: "/windows", Detail: err.Error()}
		}
	}
	e.Returned = false
	e.Pool.Renewed(e)
	svc.booking.ExecutorsChanged(tx)
	return nil
}

// loseAllBut ends the attempts of an executor that it doesn't hold any more,
// because it was restarted before it had noted them. Where it may be another of the same
// name that says so, the first has half a lease to be heard of.
func (svc *Service) loseAllBut(tx *engine.Tx, holding []string, e *booking.Executor) {
	held := make(map[string]bool, len(holding))
	for _, ref := range holding {
		held[ref] = true
	}
	svc.loseMembersBut(tx, held, e)
	for ref, a := range svc.state(tx).attempts {
		if a.Executor != e.ID || held[ref.String()] {
			continue
		}
		if !e.BuiltIn && e.Registration.Instance == "" {
			if !a.disowned {
				a.disowned, a.Lease = true, min(a.Lease, tx.Now().Add(a.Span/2))
				a.watchLease(tx)
			}
			continue
		}
		a.lose(tx, "is lost: the executor doesn't have it; it was restarted, or the despatch never reached it")
	}
}

// OccupiedBy is what others take of an executor's capacity, by what it expects.
func OccupiedBy(r despatch.Registration) (slots []scheduling.Slot) {
	capacity := scheduling.Resources(r.Capacity)
	for i, level := range r.Expected {
		until := scheduling.Forever
		if i+1 < len(r.Expected) {
			until = scheduling.InstantOf(r.Expected[i+1].From)
		}
		taken := capacity.Sub(scheduling.Resources(level.Free).Min(capacity)).Max(scheduling.Resources{})
		slot := scheduling.Slot{Window: scheduling.Window{Start: scheduling.InstantOf(level.From), End: until}, Resources: taken}
		if !slot.Empty() && !taken.IsZero() {
			slots = append(slots, slot)
		}
	}
	return slots
}

func WindowsOf(r despatch.Registration) []scheduling.Window {
	var windows []scheduling.Window
	for _, w := range r.Windows {
		windows = append(windows, scheduling.Window{Start: scheduling.InstantOf(w.Start), End: scheduling.InstantOf(w.End)})
	}
	return windows
}

// Executors lists the registered executors that the caller drives, or all of
// them for those who see all.
func (svc *Service) Executors(ctx context.Context, caller identity.Caller) ([]wire.Executor, error) {
	list := []wire.Executor{}
	svc.Engine.Decide(func(tx *engine.Tx) {
		for _, e := range svc.booking.Executors(tx) {
			if !lists(caller, e) {
				continue
			}
			r := e.Registration
			list = append(list, wire.Executor{
				UUID: e.ID.String(), Name: r.Name, Kinds: r.Kinds, Capacity: r.Capacity, Machines: r.Machines, Windows: r.Windows, Simulated: r.Simulated,
				Attributes: r.Attributes, Shared: len(r.Expected) > 0,
				Alive: e.Alive(tx.Now()), SignedOff: e.Left != 0, LastSeen: e.Seen.Time(), Running: e.Running,
				Closures: booking.ClosuresOf(tx, svc.booking, e.ID),
			})
			if e.Sick(tx.Now()) {
				list[len(list)-1].Sick = e.Fault.Cause + ": " + e.Fault.Detail
			}
		}
	})
	slices.SortFunc(list, func(x, y wire.Executor) int { return strings.Compare(x.UUID, y.UUID) })
	return list, nil
}
