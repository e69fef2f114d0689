package sample

import (
	"testing"

	"github.com/stretchr/testify/assert"
)

func TestASampleHasEveryRowOnceAndEveryColumn(t *testing.T) {
	columns := []string{"slurm", "process", "docker"}
	var tried []string
	for row := range 4 {
		tried = append(tried, pick(true, row, columns)...)
	}
	assert.Equal(t, []string{"slurm", "process", "docker", "slurm"}, tried)
}

func TestAWholeRunHasEveryCell(t *testing.T) {
	assert.Equal(t, []int{1, 2, 3}, pick(false, 7, []int{1, 2, 3}))
}

func TestARowWithoutColumnsHasNoCell(t *testing.T) {
	assert.Empty(t, pick(true, 1, []int{}))
}
