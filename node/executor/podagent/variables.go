//go:build linux

package podagent

import (
	"fmt"
	"os"
	"strconv"
	"strings"
)

const packedPrefix = "STARLING_PACKED_"

// Pack gives a variable a form that every runtime passes on, and from which Init restores it. Each needs another number.
func Pack(number int, variable string) string {
	return packedPrefix + strconv.Itoa(number) + "=" + strconv.Quote(variable)
}

func unpackVariables() error {
	for _, entry := range os.Environ() {
		packed, quoted, _ := strings.Cut(entry, "=")
		if !strings.HasPrefix(packed, packedPrefix) {
			continue
		}
		variable, err := strconv.Unquote(quoted)
		if err == nil {
			name, value, _ := strings.Cut(variable, "=")
			err = os.Setenv(name, value)
		}
		if err != nil {
			return fmt.Errorf("read the variable %s: %w", packed, err)
		}
		_ = os.Unsetenv(packed) // it can't fail on Linux
	}
	return nil
}
