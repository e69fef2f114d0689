package stageout

import (
	"cmp"
	"context"
	"errors"

	"starling/federation/text"
	"starling/node/data/catalogue/rucio"
	"starling/node/data/tree"
	"starling/node/store"
)

// Progress is written down after each batch.
const (
	// maxRequests is the size of a batch whose items are sent one by one.
	maxRequests = 64
	// maxArchived and maxArchiveBytes bound a batch that is sent as an archive. It costs one strong
	// read of the record and one sync, and is sent again whole if it breaks.
	maxArchived     = 8192
	maxArchiveBytes = 64 << 20
	// A file of minResumed bytes or more is a batch of its own, which resumes where it broke.
	minResumed = 16 << 20
)

// A delivery is given up when so many files were refused, in all or in a row: the next ones would
// fare no better.
const (
	maxRefused       = 500
	maxRefusedInARow = 64
)

var errGivenUp = errors.New("too many files were refused")

// batcher gathers the items of a plan into batches, sends them, and notes what became of them.
type batcher struct {
	*sender
	delivery     store.Delivery
	save         func(store.Delivery)
	batch        []*item
	bytes        int64 // of the batch
	inARow       int   // files that were refused since one arrived
	refusedLinks int
}

// sendAll sends what is due of a plan. The error is errGivenUp, or ends the round.
func (b *batcher) sendAll(ctx context.Context, p *plan) error {
	err := b.sendDue(ctx, p)
	d := &b.delivery
	if err != nil || b.refusedLinks == 0 || b.refusedLinks < len(d.Refused) {
		return err
	}
	// A link may replace a file only if it leads to another, which a later batch may have brought.
	d.Again, d.Refused, d.Why = d.Refused, nil, ""
	return b.sendDue(ctx, p)
}

func (b *batcher) sendDue(ctx context.Context, p *plan) error {
	place := -1
	for parcel, err := range p.parcels() {
		if err := cmp.Or(err, ctx.Err()); err != nil {
			return err
		}
		if place++; !b.delivery.Due(place) {
			continue
		}
		it, err := b.prepare(ctx, parcel, place)
		if err != nil {
			return cmp.Or(b.flush(ctx), err)
		}
		if !b.fits(it) {
			if err := b.flush(ctx); err != nil {
				return err
			}
		}
		b.batch, b.bytes = append(b.batch, it), b.bytes+it.Size
	}
	return b.flush(ctx)
}

func (it *item) archived() bool { return it.target != nil && it.target.Batches }

// fits reports whether an item can join the batch.
func (b *batcher) fits(it *item) bool {
	if len(b.batch) == 0 {
		return true
	}
	first := b.batch[0]
	if first.forRucio() || it.forRucio() {
		return it.rucio == first.rucio && len(b.batch) < rucio.MaxBatch && b.bytes+it.Size <= maxRucioBytes
	}
	if !first.archived() {
		return !it.archived() && len(b.batch) < maxRequests
	}
	return it.target == first.target && it.dir == first.dir && len(b.batch) < maxArchived &&
		b.bytes+it.Size <= maxArchiveBytes && max(first.Size, it.Size) < minResumed
}

func (b *batcher) flush(ctx context.Context) error {
	items := b.batch
	b.batch, b.bytes = nil, 0
	if len(items) == 0 {
		return nil
	}
	if items[0].archived() {
		return b.sendTogether(ctx, items)
	}
	send := b.sendEach
	if items[0].forRucio() {
		send = b.sendToRucio
	}
	if err := send(ctx, items); err != nil {
		return err
	}
	return b.note(items)
}

// sendTogether sends items as one archive. If that is refused it sends each half, until it is known
// which items are to blame.
func (b *batcher) sendTogether(ctx context.Context, items []*item) error {
	switch err := b.sendArchive(ctx, items); {
	case err == nil:
	case passing(err):
		return err
	case len(items) == 1:
		items[0].err = about(items[0].Entry, err)
	default:
		if err := b.sendTogether(ctx, items[:len(items)/2]); err != nil {
			return err
		}
		return b.sendTogether(ctx, items[len(items)/2:])
	}
	return b.note(items)
}

// maxName is how much of a name a message has, in bytes.
const maxName = 200

// note writes down what has become of items that were tried.
func (b *batcher) note(items []*item) error {
	d := &b.delivery
	var refused []int
	why := ""
	for _, it := range items {
		var what unheld
		switch {
		case errors.As(it.err, &what):
			d.Lost.Add(text.Line("/"+it.Name(), maxName)+" ("+text.Line(string(what), maxName)+")", mostNamed)
		case it.err != nil:
			refused, why = append(refused, it.place), cmp.Or(why, text.Line(reasonOf(it.err), maxReason))
			if it.Kind == tree.Link { // its refusal says nothing of the next files
				b.refusedLinks++
			} else {
				b.inARow++
			}
		default:
			b.arrived(it)
		}
	}
	d.Tried(len(items), refused, why)
	b.save(*d)
	if b.inARow >= maxRefusedInARow || len(d.Refused) > maxRefused {
		return errGivenUp
	}
	return nil
}

func (b *batcher) arrived(it *item) {
	b.inARow = 0
	if it.link != "" {
		b.delivery.Followed.Add(text.Line("/"+it.link, maxName), mostNamed)
	}
	if b.delivery.Plain == "" && it.Kind == tree.File && !it.Modified.IsZero() && !it.keepsAll() {
		b.delivery.Plain = placeOf(it.Location)
	}
}
