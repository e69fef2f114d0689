// Package answers keeps what services say, so that nobody waits long for a slow one. A question goes on
// when its patience is over, and whoever asks next has the answer. Where a service is down, there is the
// last that it said, and why it is old.
package answers

import (
	"cmp"
	"context"
	"errors"
	"sync"
	"time"

	"github.com/hashicorp/golang-lru/v2/simplelru"
)

// Options of a Keeper.
type Options[A any] struct {
	// Patience is how long who asks waits, Longest how long a service may take.
	Patience, Longest time.Duration
	// Fresh is how long an answer is good without asking again, Pause how long a question is left alone
	// that has failed: nobody waits for it meanwhile.
	Fresh, Pause time.Duration
	// Linger is how long a failure is kept that came after somebody had stopped waiting for it.
	// Without that, a client that polls would only ever start the question again.
	Linger time.Duration
	// MostUnder is how many questions may be under way at once. MaxPerOwner is how many of them may
	// have the same Owner; 0: all.
	MostUnder, MaxPerOwner int
	// MostKept is how many answers are kept, and MaxWeight how much they may weigh together; 0: MostKept.
	// The latest answer is kept whatever it weighs.
	MostKept, MaxWeight int
	Weight              func(A) int
	// Final reports whether an error is an answer: what was said before isn't so any more. Nil: none is.
	Final func(error) bool
	Now   func() time.Time // nil: time.Now
}

// Answer is the last that a service has said.
type Answer[A any] struct {
	Value A
	At    time.Time // when it came; zero: there is none
	Err   error     // why there is none that is newer; nil: it is fresh
	// Took is how long the service needed for Value. Running is how long it has been busy with the
	// question now, where Err is ErrLate.
	Took, Running time.Duration
}

// Owned is a question that counts towards the MaxPerOwner of somebody.
type Owned interface{ Owner() string }

var (
	// ErrLate says that a service is still busy with the question.
	ErrLate = errors.New("it has not answered in time")
	// ErrBusy says that the service wasn't asked.
	ErrBusy = errors.New("it was not asked: too many questions are under way already")
)

// Keeper asks, and keeps the answers. It is safe for concurrent use.
type Keeper[Q comparable, A any] struct {
	Options[A]
	ctx    context.Context // of all questions; Close ends it
	stop   context.CancelFunc
	asking sync.WaitGroup

	mu     sync.Mutex
	kept   *simplelru.LRU[Q, *question[A]]
	weight int
	under  int            // questions under way
	owners map[string]int // how many of them each owner has
}

// question is one with its last answer.
type question[A any] struct {
	last   Answer[A]
	due    time.Time     // when it is to be asked again
	asking chan struct{} // closed when the try ends that is under way; nil: none is
	since  time.Time     // when that began
	missed bool          // somebody has stopped waiting for it
	weight int           // of last
}

// New makes a Keeper, which Close ends.
func New[Q comparable, A any](o Options[A]) *Keeper[Q, A] {
	if o.Now == nil {
		o.Now = time.Now
	}
	o.MaxWeight = cmp.Or(o.MaxWeight, o.MostKept)
	k := &Keeper[Q, A]{Options: o, owners: map[string]int{}}
	k.ctx, k.stop = context.WithCancel(context.Background())
	k.kept, _ = simplelru.NewLRU(o.MostKept, func(_ Q, gone *question[A]) { k.weight -= gone.weight }) // MostKept is more than 0
	return k
}

// Close ends the questions that are under way, and waits for them.
func (k *Keeper[Q, A]) Close() {
	k.stop()
	k.asking.Wait()
}

// Ask begins a question, unless the same is under way or was answered just now. What it returns waits
// for the answer, no longer than Patience since the question began.
func (k *Keeper[Q, A]) Ask(q Q, ask func(context.Context) (A, error)) (wait func(context.Context) Answer[A]) {
	k.mu.Lock()
	defer k.mu.Unlock()
	now := k.Now()
	it, known := k.kept.Get(q)
	if !known {
		it = &question[A]{}
		k.kept.Add(q, it)
	}
	if it.asking == nil && !now.Before(it.due) {
		if k.under >= k.MostUnder || k.MaxPerOwner > 0 && k.owners[ownerOf(q)] >= k.MaxPerOwner {
			busy := it.last
			busy.Err = ErrBusy
			return func(context.Context) Answer[A] { return busy }
		}
		k.under++
		k.owners[ownerOf(q)]++
		it.asking, it.since, it.missed = make(chan struct{}), now, false
		k.asking.Go(func() { k.learn(q, it, ask) })
	}
	asking, since := it.asking, it.since
	return func(ctx context.Context) Answer[A] { return k.wait(ctx, it, asking, since) }
}

func ownerOf(question any) string {
	if q, is := question.(Owned); is {
		return q.Owner()
	}
	return ""
}

func (k *Keeper[Q, A]) wait(ctx context.Context, it *question[A], asking chan struct{}, since time.Time) Answer[A] {
	late := false
	if asking != nil {
		timer := time.NewTimer(k.Patience - k.Now().Sub(since))
		defer timer.Stop()
		select {
		case <-asking:
		case <-timer.C:
			late = true
		case <-ctx.Done():
			late = true
		}
	}
	k.mu.Lock()
	defer k.mu.Unlock()
	said := it.last
	if late && it.asking == asking {
		said.Err, said.Running, it.missed = ErrLate, k.Now().Sub(since), true
	}
	return said
}

// learn asks, and keeps what is said.
func (k *Keeper[Q, A]) learn(q Q, it *question[A], ask func(context.Context) (A, error)) {
	ctx, cancel := context.WithTimeout(k.ctx, k.Longest)
	defer cancel()
	value, err := ask(ctx)
	weight := 0
	if err == nil {
		weight = k.Weight(value)
	}
	k.mu.Lock()
	defer k.mu.Unlock()
	close(it.asking)
	it.asking = nil
	k.under--
	if k.owners[ownerOf(q)]--; k.owners[ownerOf(q)] == 0 {
		delete(k.owners, ownerOf(q))
	}
	now, before, linger := k.Now(), it.weight, time.Duration(0)
	if it.missed {
		linger = k.Linger
	}
	switch {
	case err == nil: // an answer that took long is fresh for longer, so that the service isn't busy all the time
		it.last, it.weight, it.due = Answer[A]{Value: value, At: now, Took: now.Sub(it.since)}, weight, now.Add(k.Fresh+now.Sub(it.since))
	case k.Final != nil && k.Final(err):
		it.last, it.weight, it.due = Answer[A]{Err: err}, 0, now.Add(linger)
	default:
		it.last.Err, it.due = err, now.Add(max(k.Pause, linger))
	}
	if kept, is := k.kept.Get(q); is && kept == it {
		k.weight += it.weight - before
	}
	for k.weight > k.MaxWeight && k.kept.Len() > 1 {
		k.kept.RemoveOldest()
	}
}

// Kept is the weight of all answers.
func (k *Keeper[Q, A]) Kept() int {
	k.mu.Lock()
	defer k.mu.Unlock()
	return k.weight
}

// Renew has questions asked again whose answers are fresh, but not true any more.
func (k *Keeper[Q, A]) Renew(which func(Q) bool) {
	k.mu.Lock()
	defer k.mu.Unlock()
	for _, q := range k.kept.Keys() {
		if it, is := k.kept.Peek(q); is && which(q) {
			it.due = time.Time{}
		}
	}
}
