package admission

import (
	"context"
	"slices"
	"strings"

	"starling/api/despatch"
	"starling/api/ivoa"
	"starling/federation/identity"
	"starling/node/broker/offers"
	"starling/node/broker/request"
	"starling/node/broker/sessions"
	"starling/node/credentials"
	"starling/node/data/catalogue/rucio"
	"starling/node/engine"
	"starling/node/problem"
	"starling/node/site"
	"starling/node/store"
	"starling/scheduling"
)

// acquire gets the tokens that all runs of an array need, while their user is there; nil: they need none.
// First is the inquiry for the first run, and datasets are those over whose files the array runs. The directories
// for results in the array's request lie above those of each run.
func (svc *Service) acquire(ctx context.Context, caller identity.Caller, s *store.Session, asked *ivoa.ExecutionRequest, first *offers.Inquiry, datasets []*ivoa.Found) ([]byte, error) {
	if svc.Credentials == nil || len(first.Objections) > 0 {
		return nil, nil
	}
	needs := slices.DeleteFunc(svc.Credentials.ServiceNeeds(svc.cataloguesOf(asked)), func(n credentials.Need) bool {
		return svc.Credentials.Missing(caller, n) != nil // the first run does without that catalogue
	})
	if slices.Contains(first.DataKinds, despatch.KindDataToken) {
		toRead, err := offers.NeedsToRead(svc.Node, first.Request, first.Staging)
		if err != nil {
			return nil, problem.New(problem.CodeConflict, "%v", err)
		}
		needs = append(needs, toRead...)
	}
	more, err := svc.needsOfRuns(caller, append(locationsOfRuns(asked, datasets), svc.scopeDirectories(asked, first.Request)...))
	if err != nil {
		return nil, problem.New(problem.CodeConflict, "%v", err)
	}
	needs = append(needs, more...)
	if first.Lent {
		toSend, err := offers.NeedsToSend(svc.Node, aboveTargets(asked))
		if err != nil {
			return nil, problem.New(problem.CodeConflict, "%v", err)
		}
		needs = append(needs, toSend...)
	}
	if len(needs) == 0 {
		return nil, nil
	}
	needs = svc.Credentials.WithReplicas(credentials.Merged(needs), request.ReplicaLocations(first.Request))
	sealed, life, err := svc.Credentials.Acquire(ctx, s.ID, caller, needs)
	if err != nil {
		return nil, sessions.LacksToken(err)
	}
	s.TokensOf = s.ID
	sessions.NoteRefreshTokens(s, svc.Now(), expectedEnd(s, first, svc.Now()).Time(), life)
	if s.Custody.Kept && s.Custody.Fixed == "" {
		s.Custody.Fixed = "it needs its user's token, which only " + string(svc.Name) + " has"
	}
	svc.warnOfEnd(s, life)
	return sealed, nil
}

// cataloguesOf returns the URLs of the services at which each run looks up its data.
func (svc *Service) cataloguesOf(asked *ivoa.ExecutionRequest) []string {
	services := svc.Catalogues.Services(asked.Data)
	for i, written := range request.Written(asked) {
		if address := addressOf(asked.Data[i]); !written && ivoa.InVOSpace(address) {
			services = append(services, svc.ServiceOf(address))
		}
	}
	return services
}

// needsOfRuns returns the tokens that the caller can get for locations which some runs may read.
func (svc *Service) needsOfRuns(caller identity.Caller, locations []string) ([]credentials.Need, error) {
	needs, err := svc.Credentials.Needs(slices.DeleteFunc(locations, func(location string) bool {
		_, err := svc.Credentials.Needs([]string{location})
		return err != nil // that run fails, and says why
	}))
	for i := range needs {
		needs[i].Optional = true
	}
	return slices.DeleteFunc(needs, func(n credentials.Need) bool { return svc.Credentials.Missing(caller, n) != nil }), err
}

// locationsOfRuns returns the URLs that runs read, as far as they are known without a catalogue or from datasets.
func locationsOfRuns(asked *ivoa.ExecutionRequest, datasets []*ivoa.Found) (locations []string) {
	timing := Wanted(asked)
	for _, dataset := range datasets {
		locations = append(locations, copiesOf(dataset, timing.Each.Items)...)
	}
	for _, source := range timing.Sources {
		locations = append(locations, source.Items...)
	}
	for _, in := range timing.AllInputs() {
		locations = append(locations, in.Items...)
	}
	indices, _ := ivoa.ParseIndices(timing.Indices) // none if it has none yet
	for i, written := range request.Written(asked) {
		address, escape := addressOf(asked.Data[i]), escapeValue
		if objectNameOf(asked.Data[i]) != nil {
			escape = nil
		}
		switch {
		case written:
		case !varies(asked.Data[i], timing): // the first run was tried without it if it doesn't exist yet
			locations = append(locations, address)
		default:
			for n := range indices.Count {
				locations = append(locations, valuesOfRun(timing, indices, n).Fill(address, escape))
			}
		}
	}
	return slices.DeleteFunc(locations, func(l string) bool {
		at := ivoa.ItemLocations(l)
		return at == nil || at[0].Site() != ""
	})
}

// copiesOf returns the locations of the files of a dataset that are among items, or lie below one.
func copiesOf(dataset *ivoa.Found, items []string) (locations []string) {
	chosen := map[string]bool{}
	for _, item := range items {
		chosen[ivoa.ItemName(item)] = true
	}
	for _, f := range dataset.Parts() {
		name := f.Name
		for !chosen[name] && strings.Contains(name, "/") {
			name = name[:strings.LastIndexByte(name, '/')]
		}
		if !chosen[name] {
			continue
		}
		for _, c := range f.Copies {
			locations = append(locations, c.Location)
		}
	}
	return locations
}

// scopeDirectories returns where runs are likely to find data of Rucio that can't be located yet, since they don't exist
// or their names differ from run to run: in the directory of their scope, at this site and where the first run has its data.
func (svc *Service) scopeDirectories(asked, first *ivoa.ExecutionRequest) (directories []string) {
	for i, written := range request.Written(asked) {
		id := didOf(asked.Data[i])
		if written || id.scope == "" || slices.ContainsFunc(first.Data, func(d ivoa.DataResource) bool { return didOf(d) == id }) {
			continue
		}
		for _, target := range svc.Rucio {
			directories = append(directories, svc.ScopeDirectory(&target, id.scope))
		}
		scope := "/" + rucio.ScopeDirectory(id.scope)
		for _, location := range request.ReplicaLocations(first) {
			if at := strings.LastIndex(location, scope+"/"); at >= 0 {
				directories = append(directories, location[:at]+scope)
			}
		}
	}
	return directories
}

// did identifies data in Rucio.
type did struct{ scope, name string }

// didOf is zero for data that Rucio doesn't have.
func didOf(d ivoa.DataResource) did {
	if d, is := d.(*ivoa.RucioDataResource); is && d.Rucio != nil {
		return did{d.Rucio.Scope, d.Rucio.Object}
	}
	if d, is := d.(*ivoa.SkaoDataResource); is && d.Skao != nil {
		return did{d.Skao.Namespace, d.Skao.ObjectName}
	}
	return did{}
}

// aboveTargets returns a request in which each location for results that has placeholders is the directory above them.
func aboveTargets(asked *ivoa.ExecutionRequest) *ivoa.ExecutionRequest {
	above := ivoa.Clone(asked)
	for _, f := range request.Targets(above) {
		if varies(f.Data, Wanted(asked)) {
			rewriteAddress(f, func(address string, _ func(string) string) string {
				fixed, _, _ := strings.Cut(address, "{")
				return fixed[:strings.LastIndexByte(fixed, '/')+1]
			})
		}
	}
	return above
}

func (svc *Service) warnOfEnd(s *store.Session, life credentials.Lifetime) {
	if !life.Until.IsZero() {
		s.Messages = append(s.Messages, ivoa.NewMessage(svc.Now().Time(), ivoa.LevelWarn, offers.MessageToken,
			"the runs need a token that expires at {end} and can't be renewed: no run can start or send results after that. The cause: {reason}",
			"end", ivoa.FormatInstant(life.Until), "reason", life.Why.Error()))
	}
}

// noteRefreshTokens does for the tokens for peers what acquire has done for those for data.
func noteRefreshTokens(tx *engine.Tx, s *store.Session, q *offers.Inquiry, peerTokens site.PeerTokens) {
	sessions.NoteRefreshTokens(s, tx.Now(), expectedEnd(s, q, tx.Now()).Time(), peerTokens.Lifetime())
}

// expectedEnd takes an array or a deferred job to wait for nothing but its start and its own runs.
func expectedEnd(s *store.Session, q *offers.Inquiry, now scheduling.Instant) scheduling.Instant {
	start, rounds := max(now, q.Demand.Start.Earliest), 1
	if indices, err := ivoa.ParseOwnIndices(s.Array.Indices); err == nil && indices.AtOnce > 0 {
		rounds = (indices.Count + indices.AtOnce - 1) / indices.AtOnce
	}
	return start.Add(min(sessions.LongestPlan, scheduling.Span(rounds)*q.Demand.Total()))
}

// ownerOf is the caller on whose behalf a deferred job or the runs of an array are asked for.
func (svc *Service) ownerOf(ctx context.Context, s *store.Session) (identity.Caller, error) {
	caller := svc.AbsentOwner(s)
	caller.Trace, caller.Span = s.Accepted, s.Span
	if s.TokensOf.IsZero() {
		return caller, nil
	}
	tokens, err := svc.dispatch.Tokens(ctx, s)
	caller.Loan = credentials.Loan{Tokens: tokens, Array: s.ID}
	return caller, err
}
