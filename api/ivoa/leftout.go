package ivoa

import (
	"errors"
	"fmt"
	"strconv"
	"strings"
	"time"
)

// LeftOut counts the files or values that an array with ArrayTiming.UnlessExists has no run for.
type LeftOut struct{ Done, Unfinished int }

// ErrChoosesAndLeavesOut refuses indices beside ArrayTiming.UnlessExists.
var ErrChoosesAndLeavesOut = errors.New("--unless-exists numbers the runs anew, so --array takes only a limit such as %4")

// MessageLeftOut is the kind of the array's message with those counts.
const MessageLeftOut = "urn:starling:message:left-out"

// LeftOutHeader has them if nothing was new, so that there is no array.
const LeftOutHeader = "Starling-Left-Out"

const leftOutFormat = "done=%d, unfinished=%d"

// Header is the value of LeftOutHeader.
func (l LeftOut) Header() string { return fmt.Sprintf(leftOutFormat, l.Done, l.Unfinished) }

// ParseLeftOut is the inverse of Header.
func ParseLeftOut(header string) (l LeftOut, isValid bool) {
	_, err := fmt.Sscanf(header, leftOutFormat, &l.Done, &l.Unfinished)
	return l, err == nil
}

// Message says them.
func (l LeftOut) Message(now time.Time) Message {
	parts := []string{"{done} whose product exists"}
	if l.Unfinished > 0 {
		parts = append(parts, "{unfinished} that an unfinished array has")
	}
	return NewMessage(now, LevelInfo, MessageLeftOut, "left out: "+strings.Join(parts, ", and "), "done", strconv.Itoa(l.Done), "unfinished", strconv.Itoa(l.Unfinished))
}

// Error is the answer to a request of which all is left out. It is no failure.
func (l LeftOut) Error() string { return "nothing is new; " + l.Message(time.Time{}).Text }
