package dispatch

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"starling/api/despatch"
	"starling/api/ivoa"
	"starling/federation/identity"
	"starling/federation/text"
	"starling/node/engine"
	"starling/node/problem"
)

// maxUnwanted is how many attempts one answer names that are to be stopped: they stand in
// a header.
const maxUnwanted = 100

// Hold takes an executor's word on which attempts it has: all others that it was given are
// lost. It returns those of them that the executor is to stop.
func (svc *Service) Hold(ctx context.Context, caller identity.Caller, id identity.UUID, holding []string) (unwanted []string, err error) {
	if len(holding) > maxHolding {
		return nil, problem.New(problem.CodeInvalid, "%d attempts; an executor can have at most %d at a time", len(holding), maxHolding)
	}
	if err := svc.Engine.Writable(); err != nil {
		return nil, err
	}
	err = svc.Engine.Do(ctx, func(tx *engine.Tx) error {
		e, err := svc.executorFor(tx, caller, id)
		if err != nil {
			return err
		}
		svc.loseAllBut(tx, holding, e)
		for _, text := range holding {
			ref, err := identity.ParseUUID(text)
			if m := svc.state(tx).members[ref]; m != nil && m.Executor == e.ID && m.stop == nil {
				continue
			}
			a := svc.state(tx).attempts[ref]
			if (err != nil || a == nil || a.Executor != e.ID || a.Stop != nil) && len(unwanted) < maxUnwanted {
				unwanted = append(unwanted, text)
			}
		}
		return nil
	})
	return unwanted, err
}

// kinds are those that executors may register and that mean something to every node. A
// site may have others of its own, which its users ask for by the same name.
var kinds = []string{
	ivoa.KindDockerContainer, ivoa.KindSingularityContainer, ivoa.KindJupyterNotebook, ivoa.KindProcess, ivoa.KindSequence,
	ivoa.KindTask, ivoa.KindWorkflow,
	ivoa.KindSimpleData, ivoa.KindRucioData, ivoa.KindIvoaData, ivoa.KindSkaoData,
	despatch.KindDataToken, despatch.KindKeptStorage, despatch.KindChecksums, despatch.KindListing, despatch.KindPorts, despatch.KindNotebook, despatch.KindSIF,
	despatch.KindGangProcess, despatch.KindGangContainer, despatch.KindChanges, despatch.KindAlias, despatch.KindRequirements,
	despatch.KindInstallation, despatch.KindUV, despatch.KindConda, despatch.KindLogin,
}

// checkKinds finds kinds that are misspelt. An executor that has others all the same gets
// work of those, and is told; one that has none would wait for ever, and is refused.
func checkKinds(registered []string) (messages []string, err error) {
	for i, kind := range registered {
		meant := misspelt(kind)
		if meant == "" {
			continue
		}
		said := fmt.Sprintf("there is no kind %q; did you mean %s?", kind, meant)
		if messages = append(messages, said); err == nil {
			err = &problem.Problem{Code: problem.CodeInvalid, Field: fmt.Sprintf("/kinds/%d", i), Detail: said}
		}
	}
	if len(messages) < len(registered) {
		return messages, nil
	}
	return nil, err
}

// updateTypes are those that an executor may report.
var updateTypes = []string{
	despatch.ActionStarted, despatch.ActionCompleted, despatch.ActionFailed, despatch.ExposureTaken, despatch.LogLine,
	despatch.Progressed, despatch.FileSeen, despatch.ConnectorOpened, despatch.ConnectorClosed, despatch.Heartbeat,
}

// checkType refuses an update of a type that there isn't.
func checkType(u despatch.Update, field string) error {
	if slices.Contains(updateTypes, u.Type) {
		return nil
	}
	return &problem.Problem{Code: problem.CodeInvalid, Field: field + "/type", Detail: fmt.Sprintf("%.40q is not a valid update type: use one of %s%s",
		u.Type, strings.Join(updateTypes, ", "), text.DidYouMean(u.Type, updateTypes))}
}

// misspelt is the kind that was meant by one that is none, or "". Only names like the
// broker's own and the standard's are looked at: all others may be a site's.
func misspelt(kind string) string {
	if slices.Contains(kinds, kind) {
		return ""
	}
	for _, k := range kinds {
		if strings.EqualFold(kind, ivoa.ShortKind(k)) { // as people call it
			return k
		}
	}
	for _, space := range []string{ivoa.Schema + "/", "urn:starling:"} {
		if len(kind) <= len(space) || !strings.EqualFold(kind[:len(space)], space) {
			continue
		}
		var names []string
		for _, k := range kinds {
			if name, in := strings.CutPrefix(k, space); in {
				names = append(names, name)
			}
		}
		if near := text.NearestWithin(2, kind[len(space):], names); near != "" {
			return space + near
		}
	}
	return ""
}
