package catalogue

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"starling/api/ivoa"
	"starling/federation/answers"
)

// slow is a catalogue that takes its time.
type slow struct {
	mu    sync.Mutex
	takes time.Duration
	err   error
	files []ivoa.FoundFile
	asked int
	// breaks is how many of its first answers break off.
	breaks int
}

func (s *slow) Knows(d ivoa.DataResource) bool { return d.Base().Kind == ivoa.KindRucioData }

func (s *slow) Find(ctx context.Context, _ ivoa.DataResource, _ Tokens) ([]ivoa.FoundFile, error) {
	s.mu.Lock()
	s.asked++
	files, err := s.files, s.err
	if s.asked <= s.breaks {
		files, err = nil, ErrBrokeOff
	}
	s.mu.Unlock()
	select {
	case <-time.After(s.takes):
		return files, err
	case <-ctx.Done():
		return nil, ctx.Err()
	}
}

func object(name string) ivoa.DataResource {
	return &ivoa.RucioDataResource{Component: ivoa.Component{Kind: ivoa.KindRucioData}, Rucio: &ivoa.Rucio{Scope: "testing", Object: name}}
}

func filesOf(n int) (files []ivoa.FoundFile) {
	for i := range n {
		files = append(files, ivoa.FoundFile{Name: fmt.Sprint(i), Size: 10})
	}
	return files
}

// inTime runs a test in virtual time, with a Finder of catalogues that wait a second.
func inTime(t *testing.T, test func(t *testing.T, f *Finder), catalogues ...*slow) {
	synctest.Test(t, func(t *testing.T) {
		o := Options{Patience: time.Second, Fresh: time.Minute}
		for i, c := range catalogues {
			o.Catalogues = append(o.Catalogues, Named{Name: fmt.Sprintf("c%d", i+1), Catalogue: c})
		}
		f := NewFinder(o)
		defer f.Close()
		test(t, f)
	})
}

func TestNoCatalogueIsBelievedAfterOneThatMissesFiles(t *testing.T) {
	inTime(t, func(t *testing.T, f *Finder) {
		found := f.Find(t.Context(), "ada", object("a"), nil)
		assert.True(t, found.Final())
		require.ErrorContains(t, found.Err, "b is lost")
	}, &slow{err: Incomplete("b is lost")}, &slow{files: filesOf(1)})
}

func TestACatalogueThatIsLateHoldsUpNobodyAndAnswersForTheNextQuestion(t *testing.T) {
	c := &slow{takes: 5 * time.Second, files: filesOf(1)}
	inTime(t, func(t *testing.T, f *Finder) {
		began := time.Now()
		found := f.Find(t.Context(), "ada", object("a"), nil)
		require.ErrorIs(t, found.Err, answers.ErrLate)
		assert.Nil(t, found.Found)
		assert.False(t, found.Final(), "it may know the data")
		assert.True(t, found.Pending)
		assert.Equal(t, time.Second, time.Since(began))
		time.Sleep(4 * time.Second)
		synctest.Wait()
		found = f.Find(t.Context(), "ada", object("a"), nil)
		require.NoError(t, found.Err)
		assert.Len(t, found.Found.Files, 1)
		assert.Equal(t, 1, c.asked)
	}, c)
}

func TestTheLastKnownAnswerIsUsedAndSaidToBeOld(t *testing.T) {
	c := &slow{files: filesOf(2)}
	inTime(t, func(t *testing.T, f *Finder) {
		first := f.Find(t.Context(), "ada", object("a"), nil)
		time.Sleep(2 * time.Minute)
		c.err, c.files = errors.New("it is being repaired"), nil
		found := f.Find(t.Context(), "ada", object("a"), nil)
		require.EqualError(t, found.Err, "it is being repaired")
		assert.Equal(t, first.Found, found.Found)
		assert.Equal(t, "c1", found.Catalogue)
		c.takes, c.err = time.Hour, nil
		found = f.Find(t.Context(), "ada", object("a"), nil)
		require.ErrorIs(t, found.Err, answers.ErrLate)
		assert.True(t, found.Pending, "the dataset may have changed")
		time.Sleep(maxRefresh)
		found = f.Find(t.Context(), "ada", object("a"), nil)
		assert.False(t, found.Pending, "a catalogue that hangs holds up nobody who has an answer")
		assert.Equal(t, first.Found, found.Found)
	}, c)
}

func TestWhatIsGoneIsNotToldAnyMore(t *testing.T) {
	c := &slow{files: filesOf(2)}
	inTime(t, func(t *testing.T, f *Finder) {
		f.Find(t.Context(), "ada", object("a"), nil)
		time.Sleep(2 * time.Minute)
		c.err = fmt.Errorf("testing:a: %w", ErrUnknown)
		for range 2 {
			found := f.Find(t.Context(), "ada", object("a"), nil)
			assert.True(t, found.Final())
			assert.Nil(t, found.Found)
		}
	}, c)
}

func TestPromise8WhatACatalogueTellsOneUserNoOtherHears(t *testing.T) {
	c := &slow{files: filesOf(1)}
	inTime(t, func(t *testing.T, f *Finder) {
		f.Find(t.Context(), "ada", object("a"), nil)
		c.err = errors.New("not for you")
		found := f.Find(t.Context(), "eve", object("a"), nil)
		assert.Nil(t, found.Found)
		require.EqualError(t, found.Err, "not for you")
	}, c)
}

func TestAnotherCatalogueMayKnowWhatOneDoesNot(t *testing.T) {
	unknown, away, knows := &slow{err: ErrUnknown}, &slow{takes: time.Hour}, &slow{files: filesOf(1)}
	inTime(t, func(t *testing.T, f *Finder) {
		found := f.Find(t.Context(), "ada", object("a"), nil)
		require.NoError(t, found.Err)
		assert.Equal(t, "c2", found.Catalogue)
	}, unknown, knows)
	inTime(t, func(t *testing.T, f *Finder) {
		found := f.Find(t.Context(), "ada", object("a"), nil)
		assert.False(t, found.Final(), "the one that is late may know them")
		assert.Equal(t, "c2", found.Catalogue)
	}, unknown, away)
}

func TestPromise14ADatasetWaitsForAnEarlierCatalogueThatMayMissFiles(t *testing.T) {
	inTime(t, func(t *testing.T, f *Finder) {
		assert.ErrorIs(t, await(t, f, "ada", "a").Err, ErrIncomplete)
	}, &slow{takes: 7 * time.Minute, err: ErrIncomplete}, &slow{files: filesOf(2)})
}

// await asks as clients do, until the look-up has ended.
func await(t *testing.T, f *Finder, who, name string) Finding {
	for range 3 * 3600 {
		if found := f.Find(t.Context(), who, object(name), nil); !found.Pending {
			return found
		}
		time.Sleep(2 * time.Second)
	}
	t.Fatal("the look-up never ends")
	return Finding{}
}

func TestWhoPollsHearsHowASlowLookUpEnds(t *testing.T) {
	for says, c := range map[string]struct {
		catalogue *slow
		asked     int
	}{
		"":                       {&slow{takes: 50 * time.Minute, files: filesOf(3)}, 1},
		"it is being repaired":   {&slow{takes: 29 * time.Second, err: errors.New("it is being repaired")}, 1},
		"there are no such data": {&slow{takes: 29 * time.Second, err: ErrUnknown}, 1},
		"it takes too long":      {&slow{takes: 2 * MaxLookUp}, 1},
		"its answer broke off":   {&slow{breaks: 100}, maxTries},
	} {
		inTime(t, func(t *testing.T, f *Finder) {
			if found := await(t, f, "ada", "a"); says == "" {
				assert.Len(t, found.Found.Files, 3)
			} else {
				assert.EqualError(t, found.Err, says)
			}
			assert.Equal(t, c.asked, c.catalogue.asked, says)
		}, c.catalogue)
	}
}

func TestPromise14ADatasetThatHasGrownIsListedAgainHoweverLongThatTakes(t *testing.T) {
	c := &slow{takes: 10 * time.Minute, files: filesOf(3)}
	inTime(t, func(t *testing.T, f *Finder) {
		assert.Len(t, await(t, f, "ada", "a").Found.Files, 3)
		time.Sleep(time.Hour)
		c.files = filesOf(4)
		assert.Len(t, await(t, f, "ada", "a").Found.Files, 4)
	}, c)
}

func TestAListThatBreaksOffIsRequestedAgain(t *testing.T) {
	inTime(t, func(t *testing.T, f *Finder) {
		found := await(t, f, "ada", "a")
		require.NoError(t, found.Err)
		assert.Len(t, found.Found.Files, 3)
	}, &slow{breaks: 3, files: filesOf(3)})
}

func TestPromise15SlowLookUpsOfOneUserLeaveRoomForOthers(t *testing.T) {
	inTime(t, func(t *testing.T, f *Finder) {
		for i := range maxRunningPerUser {
			require.ErrorIs(t, f.Find(t.Context(), "eve", object(fmt.Sprint(i)), nil).Err, answers.ErrLate)
		}
		require.ErrorIs(t, f.Find(t.Context(), "eve", object("more"), nil).Err, answers.ErrBusy)
		require.ErrorIs(t, f.Find(t.Context(), "ada", object("a"), nil).Err, answers.ErrLate)
		assert.NoError(t, await(t, f, "eve", "more").Err, "it waits its turn")
	}, &slow{takes: time.Hour, files: filesOf(1)})
}

func TestManyFilesAreRefusedAndAnswersAreBoundedBySize(t *testing.T) {
	c := &slow{files: filesOf(MostFiles + 1)}
	inTime(t, func(t *testing.T, f *Finder) {
		assert.True(t, f.Find(t.Context(), "ada", object("a"), nil).Final())
		c.files = slices.Repeat([]ivoa.FoundFile{{Name: strings.Repeat("x", 1<<20)}}, 100)
		for i := range 10 {
			require.NoError(t, f.Find(t.Context(), "ada", object(fmt.Sprint(i)), nil).Err)
		}
		assert.Equal(t, 5*memoryOf(c.files), f.kept.Kept())
	}, c)
}
