package store

import (
	"bytes"
	"slices"
	"strconv"

	"starling/federation/identity"
)

// PutRun stores an active run of an array.
func (tx sessionRows) PutRun(array identity.UUID, run Run) error {
	return tx.put(bucketRuns, slices.Concat(array[:], run.ID[:]), run)
}

// DeleteRun deletes the row of a run.
func (tx sessionRows) DeleteRun(array, run identity.UUID) error {
	return tx.Bucket(bucketRuns).Delete(slices.Concat(array[:], run[:]))
}

// DeleteRuns deletes the rows of all runs of an array.
func (tx sessionRows) DeleteRuns(array identity.UUID) error {
	return tx.Bucket(bucketRuns).DeleteAll(array[:])
}

// Runs reads the runs that Array.RunRows counts.
func (tx sessionRows) Runs(array identity.UUID) (runs []Run, err error) {
	cursor := tx.Bucket(bucketRuns).Cursor()
	for key, value := cursor.Seek(array[:]); bytes.HasPrefix(key, array[:]); key, value = cursor.Next() {
		var run Run
		if err := decode(bucketRuns, key, value, &run); err != nil {
			return nil, err
		}
		runs = append(runs, run)
	}
	return runs, nil
}

// RunKey is the idempotency key with which an array submits a run.
func RunKey(array *Session, position int) string {
	return "run " + strconv.Itoa(position) + " of " + array.ID.String()
}
