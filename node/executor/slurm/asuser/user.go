//go:build linux

package asuser

import (
	"fmt"
	"slices"
)

const (
	// firstUID is the least of a person's login on all usual systems.
	firstUID  = 1000
	nobodyUID = 65534
)

// CheckUser returns an error for a login that is no person's.
func CheckUser(login string, uid int) error {
	switch {
	case uid < firstUID || uid == nobodyUID:
		return fmt.Errorf("the login %s is a system account (uid %d), which runs no jobs", login, uid)
	case slices.Contains([]string{"starling", "starling-executor", "starling-slurm"}, login):
		return fmt.Errorf("the login %s is Starling's own, which runs no jobs", login)
	}
	return nil
}
