//go:build client

package grants

import (
	"errors"
	"io"
)

// ReadWorkbook is left to the whole program, since its library would slow the start of every command.
func ReadWorkbook(io.Reader, string, Options) (Table, error) {
	return Table{}, errors.New("only the program starling-node reads a workbook")
}
