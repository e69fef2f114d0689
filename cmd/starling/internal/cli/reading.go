package cli

import (
	"fmt"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"starling/api/client"
	"starling/cmd/starling/internal/display"
)

// tooOld is from when on people are told how old the copy is that they read.
const tooOld = 10 * time.Second

// Reading is how a command reads the record.
type Reading struct{ consistency string }

// Flag declares --consistency.
func (r *Reading) Flag(cmd *cobra.Command) {
	cmd.Flags().StringVar(&r.consistency, "consistency", "",
		"local (the default) or strong. With local, the node answers from its own copy of the history and accounts, which may lag behind. With strong, the answer includes everything that any node has recorded")
}

// Read connects to the node, lets a command read the record, and says on the side
// how old and how certain it is.
func (a *App) Read(r *Reading, do func(*client.Client) error) error {
	switch r.consistency {
	case "", "local", "strong":
	default:
		return Usage("--consistency: %q is not local or strong", r.consistency)
	}
	c, err := a.ConnectWithoutPayer()
	if err != nil {
		return err
	}
	c.Consistency = r.consistency
	err = do(c)
	was := c.Read()
	var notes []string
	if was.Age > tooOld {
		notes = append(notes, "the node's copy of the history and accounts may be "+display.Duration(was.Age)+" behind the other nodes")
	}
	if was.Age > tooOld && was.Pending > 0 {
		notes = append(notes, display.Many(was.Pending, "record")+" of its own "+agree(was.Pending)+" pending")
	}
	if len(notes) > 0 {
		fmt.Fprintln(a.Err, "note: "+strings.Join(notes, "; "))
	}
	return err
}

func agree(n int) string {
	if n == 1 {
		return "is"
	}
	return "are"
}
