package node

import (
	"testing"
	"time"

	"github.com/stretchr/testify/assert"

	"starling/node/problem"
)

func TestNothingIsAdmittedWhileTheUsersGroupsAreUnknown(t *testing.T) {
	inTime(t, func(t *testing.T) {
		w := newSender(t)
		job := w.accepted(alice, request(1, sending()))
		unknown := alice
		unknown.Subject.GroupsUnknown = true
		_, err := w.direct(unknown, request(1, sending()), "")
		assert.True(t, problem.Is(err, problem.CodeUnavailable), err)
		_, err = w.extend(unknown, job, 3*time.Hour)
		assert.True(t, problem.Is(err, problem.CodeUnavailable), err)
	})
}
