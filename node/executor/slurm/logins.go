//go:build linux

package slurm

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"os/exec"
	"os/user"
	"slices"
	"strconv"
	"strings"
	"time"

	"starling/api/despatch"
	"starling/node/executor/batch"
)

// What Slurm and the machine know of the logins under which jobs run.

// checkLogin returns a login's uid. The error wraps batch.ErrRefused if no job ever runs under it.
func (s *System) checkLogin(ctx context.Context, login string) (uid int, err error) {
	if !despatch.IsLogin(login) {
		return 0, fmt.Errorf("%w: this executor runs jobs only under their users' logins, and the node has given none (localUsers)", batch.ErrRefused)
	}
	// Logins often come from LDAP, which a static program can't read.
	printed, err := exec.CommandContext(ctx, "id", "-u", "--", login).Output()
	if err == nil {
		uid, err = strconv.Atoi(strings.TrimSpace(string(printed)))
	}
	if err != nil {
		return 0, fmt.Errorf("the login %s can't be found at the cluster; tell the site's operator", login)
	}
	if err := s.AsUser.Launcher.CheckUser(login, uid); err != nil {
		return 0, fmt.Errorf("%w: %w", batch.ErrRefused, err)
	}
	return uid, nil
}

// role is what Slurm lets the executor's own account do with the jobs of others.
type role struct {
	isOperator  bool
	coordinates []string // accounts
}

func (r role) hasAny() bool { return r.isOperator || len(r.coordinates) > 0 }

func (s *System) askRole(ctx context.Context) (r role, err error) {
	name, err := ownName()
	if err != nil {
		return r, err
	}
	text, err := s.sacctmgr(ctx, "user", name, "withcoord", "format=AdminLevel,Coordinators")
	level, accounts, _ := strings.Cut(strings.TrimSpace(text), "|")
	r.isOperator = level == "Operator" || level == "Administrator"
	r.coordinates = strings.FieldsFunc(accounts, func(c rune) bool { return c == ',' })
	return r, err
}

// ownName also finds that of a directory service.
func ownName() (string, error) {
	if me, err := user.Current(); err == nil {
		return me.Username, nil
	}
	printed, err := exec.Command("id", "-un").Output()
	return strings.TrimSpace(string(printed)), err
}

type knownAssociations struct {
	all  []association
	read time.Time
}

// clusterFor returns the cluster with the limits of a queue's login. The error says why the executor couldn't follow a job there.
func (s *System) clusterFor(ctx context.Context, c *cluster, to despatch.Queue) (*cluster, error) {
	isHidden := c.private && !c.role.isOperator
	if to.Login == "" || !c.hasLimits && !isHidden {
		return c, nil
	}
	known, isKnown := s.associations.Get(to.Login)
	if time.Since(known.read) > settingsTTL {
		all, err := s.askAssociations(ctx, c.name, to.Login)
		if err != nil && !isKnown && isHidden {
			return c, fmt.Errorf("%w: %w", batch.ErrBusy, err)
		}
		if err == nil {
			known = knownAssociations{all, time.Now()}
		}
	}
	account := to.Account
	if i := slices.IndexFunc(known.all, func(a association) bool { return a.isDefault }); i >= 0 {
		account = cmp.Or(account, known.all[i].account)
	}
	if isHidden && !slices.ContainsFunc(known.all, func(a association) bool { return account == "" || strings.EqualFold(a.account, account) }) {
		s.associations.Remove(to.Login) // the operator may be about to add it
		return c, fmt.Errorf("%w: %w", batch.ErrBusy, unusableError{fmt.Errorf(
			"the login %s has no association with %s in Slurm; tell the site's operator", to.Login, nameOfAccount(account))})
	}
	if isHidden && !slices.Contains(c.role.coordinates, strings.ToLower(account)) {
		return c, fmt.Errorf("%w: %w", batch.ErrBusy, unusableError{fmt.Errorf(
			"the cluster hides the jobs of the account %s from Starling; ask the site's operator to make its executor a coordinator of that account", cmp.Or(account, "of "+to.Login))})
	}
	s.associations.Add(to.Login, known)
	own := *c
	if c.hasLimits {
		own.accounts.associations = known.all
	}
	return &own, nil
}

func nameOfAccount(account string) string {
	if account == "" {
		return "any account"
	}
	return "the account " + account
}

// unusableError says that no job can be submitted for a login until somebody mends something.
type unusableError struct{ error }

func (e unusableError) Unwrap() error { return e.error }

// whyUnusable is for the answer to a request; "": the error says nothing of the login.
func whyUnusable(err error) string {
	if refused, is := errors.AsType[*loginRefusal](err); is {
		return refused.Error()
	}
	if unusable, is := errors.AsType[unusableError](err); is {
		return unusable.Error()
	}
	return ""
}

// faultsOf says for operators what the cluster lacks for jobs under their users' logins.
func faultsOf(s settings) (faults []string) {
	if !s.hasAccounting {
		faults = append(faults, "Slurm has no accounting (slurmdbd), from which jobs are charged if they end while the executor is down")
	}
	if s.private && !s.role.hasAny() {
		faults = append(faults, "Slurm hides the users' jobs from it (PrivateData); for each of their accounts, run: "+
			"sacctmgr add user starling-slurm account=ACCOUNT; sacctmgr add coordinator account=ACCOUNT names=starling-slurm")
	}
	return faults
}

// setupFaults are those of the last look at the site's set-up, and the logins that are refused now. Anybody can read them.
func (s *System) setupFaults(c *cluster) []string {
	logins := slices.Collect(maps.Keys(s.helpers.recentRefusals()))
	for _, login := range s.unusable.Keys() {
		if noted, _ := s.unusable.Peek(login); time.Since(noted.at) < refusalMemory && !slices.Contains(logins, login) {
			logins = append(logins, login)
		}
	}
	if len(logins) > 0 && len(c.faults) == 0 {
		return []string{fmt.Sprintf("%d of the logins in localUsers can't be used; its log says which, and why: journalctl -u starling-slurm -g login=", len(logins))}
	}
	return c.faults
}

type unusableLogin struct {
	why string
	at  time.Time
}

// refuseLogin is the answer to a request that a login can't serve. Operators hear of it too.
func (s *System) refuseLogin(login, why string) despatch.Estimate {
	if why == "" {
		return despatch.Estimate{}
	}
	if before, _ := s.unusable.Peek(login); before.why != why {
		s.Logger.Warn("a login can't be used", "login", login, "error", why)
	}
	s.unusable.Add(login, unusableLogin{why, time.Now()})
	return despatch.Estimate{Refusal: why}
}

// isWithdrawn reports whether the site has surely taken a login from Starling. A login that can't be found may be back with
// its directory service, and a fault in the set-up refuses all logins.
func (a mappedAccount) isWithdrawn(ctx context.Context, err error) bool {
	refused, is := errors.AsType[*loginRefusal](err)
	if !is || refused.last.Sub(refused.since) < a.AsUser.Withdrawal || len(a.known(ctx).faults) > 0 {
		return false
	}
	_, err = a.checkLogin(ctx, a.login)
	return err == nil
}
