//go:build !linux

package far

import (
	"errors"
	"os"
)

func newDevice() (*os.File, string, error) { return nil, "", errors.New("delays need Linux") }
