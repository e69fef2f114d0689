package commands

import (
	"testing"

	"github.com/stretchr/testify/assert"

	"starling/cmd/starling/internal/cli"
)

func TestCommandsAreMadeByTheirNames(t *testing.T) {
	for _, c := range light {
		assert.Equal(t, c.name, c.make(cli.SystemApp()).Name())
	}
}

func TestManualPagesEscapeTheirText(t *testing.T) {
	assert.Equal(t, `\&.SH \e\-x`, manualText(`.SH \-x`))
}
