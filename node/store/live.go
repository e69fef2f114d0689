package store

import (
	"fmt"
	"runtime"
	"sync"

	"starling/consensus/boltfile"
)

// LiveSessions calls visit with every live session, oldest first. Decoding is most of a start with a long queue, so
// other goroutines decode the batches ahead.
func (tx sessionRows) LiveSessions(visit func(*Session) error) error {
	defer boltfile.ReadAhead(tx.Tx)()
	var decoders sync.WaitGroup
	defer decoders.Wait() // they read the transaction's memory
	var ahead []*sessionBatch
	sessions, live := tx.Bucket(bucketSessions), tx.Bucket(bucketLive).Cursor()
	for key, _ := live.First(); key != nil || len(ahead) > 0; {
		if key == nil || len(ahead) > min(2*runtime.GOMAXPROCS(0), maxBatchesAhead) {
			if err := ahead[0].each(func(s *Session) error { tx.restoreTerms(s); return visit(s) }); err != nil {
				return err
			}
			ahead = ahead[1:]
			continue
		}
		batch := &sessionBatch{done: make(chan error, 1)}
		for ; key != nil && len(batch.keys) < sessionsPerBatch; key, _ = live.Next() {
			batch.keys, batch.values = append(batch.keys, key), append(batch.values, sessions.Get(key))
		}
		decoders.Go(func() { batch.done <- batch.decode() })
		ahead = append(ahead, batch)
	}
	return nil
}

const (
	// sessionsPerBatch take some milliseconds to decode, and a megabyte.
	sessionsPerBatch = 256
	// maxBatchesAhead are decoded faster than one goroutine can visit them.
	maxBatchesAhead = 16
)

type sessionBatch struct {
	keys, values [][]byte
	sessions     []*Session
	done         chan error // receives the result of decode
}

func (b *sessionBatch) decode() error {
	for i, key := range b.keys {
		if b.values[i] == nil {
			return fmt.Errorf("session %x is in the index of live ones, but not there", key)
		}
		s := new(Session)
		if err := decode(bucketSessions, key, b.values[i], s); err != nil {
			return err
		}
		b.sessions = append(b.sessions, s)
	}
	return nil
}

func (b *sessionBatch) each(visit func(*Session) error) error {
	err := <-b.done
	for i := 0; i < len(b.sessions) && err == nil; i++ {
		err = visit(b.sessions[i])
	}
	return err
}
