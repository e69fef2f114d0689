// Package sample chooses the cells of a large table of tests that `go test -short` runs.
package sample

import "testing"

// Columns are those in which to try a row: all, or with -short one, and another for the next row.
func Columns[T any](row int, columns []T) []T { return pick(testing.Short(), row, columns) }

func pick[T any](short bool, row int, columns []T) []T {
	if !short || len(columns) == 0 {
		return columns
	}
	return []T{columns[row%len(columns)]}
}
