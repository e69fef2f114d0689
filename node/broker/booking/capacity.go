package booking

import (
	"starling/api/despatch"
	"starling/node/engine"
	"starling/scheduling"
)

// Resize gives a pool what its executor has and when it works, and books anew what no longer
// fits.
func (p *Pool) Resize(tx *engine.Tx, capacity scheduling.Resources, windows ...scheduling.Window) error {
	if err := p.Timeline.SetCapacity(capacity, p.svc.openWindows(tx, p, windows)...); err != nil {
		return err
	}
	p.windows = windows
	p.displace(tx)
	p.Free(tx)
	return nil
}

// Occupy is Resize for a pool that may be of several machines, and of which others take something, too.
func (p *Pool) Occupy(tx *engine.Tx, capacity scheduling.Resources, machines scheduling.Machines, others []scheduling.Slot, windows ...scheduling.Window) error {
	if err := p.Timeline.Occupy(others...); err != nil {
		return err
	}
	p.Timeline.Machines = machines
	return p.Resize(tx, capacity, windows...)
}

// Share changes what the executors of the node's own pool have together.
func (p *Pool) Share(tx *engine.Tx, capacity scheduling.Resources) error {
	for _, e := range p.Executors {
		p.give(e, capacity)
	}
	p.shared = &capacity
	if err := p.Resize(tx, capacity, p.windows...); err != nil {
		return err
	}
	p.svc.ExecutorsChanged(tx)
	return nil
}

// give has an executor register what the pool has, where that was changed.
func (p *Pool) give(e *Executor, capacity scheduling.Resources) {
	changed, gpus := *e.Executor, e.Registration.Capacity.GPUs // containers have none
	changed.Registration.Capacity = despatch.Capacity(capacity)
	changed.Registration.Capacity.GPUs = min(gpus, capacity.GPUs)
	e.Executor = &changed
}

// limitTime gives the pool of one executor that executor's time limit.
func (p *Pool) limitTime(e *Executor) {
	if !p.ID.IsZero() {
		p.MaxDuration = scheduling.Span(e.Registration.MaxWalltimeSeconds) * scheduling.Second
	}
}

// Renewed takes in a registration that has come again. It keeps what was changed for an executor of the node's own.
func (p *Pool) Renewed(e *Executor) {
	p.limitTime(e)
	p.updateFabric()
	if p.shared != nil {
		p.give(e, *p.shared)
	}
}
