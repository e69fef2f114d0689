//go:build client

package spreadsheet

import (
	"errors"
	"io"
)

// ReadWorkbook is left to the whole program, since its library would slow the start of every command.
func ReadWorkbook(io.Reader, string) ([]Line, []int, error) {
	return nil, nil, errors.New("only the program starling-node reads a workbook")
}
