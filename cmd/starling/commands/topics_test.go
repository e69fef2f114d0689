package commands

import (
	"strings"
	"testing"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"
	"github.com/stretchr/testify/assert"
)

func TestEveryFlagOfAJobHasOneTopic(t *testing.T) {
	listed, declared := map[string]bool{}, map[string]bool{"help": false} // true: the flag takes a value
	for _, topic := range topics {
		for entry := range strings.FieldsSeq(topic.flags) {
			name, _, hasValue := strings.Cut(entry, "=")
			assert.NotContains(t, listed, name)
			listed[name] = hasValue
		}
	}
	for queue := []*cobra.Command{Tree()}; len(queue) > 0; queue = queue[1:] {
		cmd := queue[0]
		queue = append(queue, cmd.Commands()...)
		if !hasTopics(cmd) {
			continue
		}
		cmd.LocalFlags().VisitAll(func(f *pflag.Flag) {
			declared[f.Name] = f.NoOptDefVal == ""
			assert.Contains(t, []string{"", "0", "false", "[]"}, f.DefValue, "listFlags doesn't print the default of --%s", f.Name)
		})
	}
	assert.Equal(t, declared, listed, "update topics.go")
}
