package admission

import (
	"context"
	"errors"
	"path"
	"slices"
	"strconv"
	"strings"

	"starling/api/feature"
	"starling/api/ivoa"
	asked "starling/node/broker/request"
	"starling/node/data/tree"
	"starling/node/problem"
	"starling/node/store"
	"starling/scheduling"
)

// An array with ivoa.ArrayTiming.UnlessExists follows make's rule: it has no run for a file or a value whose product exists.

// leavesOut is false for a rerun, which repeats the runs that its array had.
func leavesOut(request *ivoa.ExecutionRequest) bool {
	return !Wanted(request).UnlessExists.IsZero() && request.RerunOf == "" && Wanted(request).Retries == ""
}

// withColumnsAsValue has {value} for each column, which may be called as any other placeholder.
func withColumnsAsValue(place ivoa.Location, timing *ivoa.ArrayTiming) string {
	template := place.Unredacted()
	for _, column := range timing.Columns {
		template = strings.ReplaceAll(template, "{"+column+"}", "{value}")
	}
	return template
}

// checkProduct refuses a product that wouldn't be the same for the same file in every array.
func checkProduct(timing *ivoa.ArrayTiming, a *store.Array) error {
	template := withColumnsAsValue(timing.UnlessExists, timing)
	at, isStored := timing.UnlessExists.Stored()
	switch {
	case len(timing.AfterEach) > 0 || a.Unlisted:
		return errors.New("--unless-exists needs all files now, so it can't go with --after-each, or with files that are listed after other jobs")
	case timing.Each == nil && !timing.ByValue:
		return errors.New("--unless-exists leaves out files or values: add --each or --values")
	case choosesRuns(timing):
		return ivoa.ErrChoosesAndLeavesOut
	case !isStored || timing.UnlessExists.HasOptions():
		return errors.New("--unless-exists takes a place in a home or a store, such as home:products/{stem}.fits")
	case ivoa.RunValues{Index: 1, File: "a/x"}.Fill(template, nil) != ivoa.RunValues{Index: 2, File: "b/x"}.Fill(template, nil):
		return errors.New("--unless-exists can't have {index} or {file}, which differ from one array to the next: write {stem}, {name} or {value}")
	case !timing.Varies(template) || timing.Each == nil && ivoa.NamesOneFile(template) || !timing.ByValue && ivoa.NamesValue(template):
		return errors.New("--unless-exists must name each run's own product: write {stem} or {name} with --each, and {value} with --values")
	case strings.ContainsAny(at.Path, "*?"):
		return errors.New("--unless-exists names one product, and takes no wildcard")
	case timing.Each != nil && !unlisted(timing) && timing.FilesPerRun > 0:
		return errors.New("with filesPerRun, give the files as sources")
	}
	return nil
}

// choosesRuns reports whether the indices pick some of an array's files or values, and not all.
func choosesRuns(timing *ivoa.ArrayTiming) bool {
	list, _, _ := strings.Cut(timing.Indices, "%")
	indices, _ := ivoa.ParseIndices(list) // none, if it is empty
	return list != "" && (unlisted(timing) || indices.Count != len(timing.Values)+len(timing.Items().Each))
}

// leaveOutGiven checks the product, and leaves out of the values and files that the request itself lists. Others are left
// out by newFiles.
func (l *listing) leaveOutGiven(ctx context.Context, a *store.Array) error {
	timing := Wanted(l.request)
	if !leavesOut(l.request) {
		return nil
	}
	if err := checkProduct(timing, a); err != nil {
		return wrong("unlessExists", err)
	}
	if err := l.svc.Require(feature.Products, "--unless-exists"); err != nil || unlisted(timing) {
		return err
	}
	runs := ownValues(timing, 0, len(timing.Values)+len(timing.Items().Each))
	isNew, err := l.findNew(ctx, runs)
	if err != nil {
		return err
	}
	timing.Values = keep(timing.Values, isNew)
	for _, in := range timing.AllInputs() {
		in.Items = keep(in.Items, isNew)
	}
	atOnce := ""
	if at := strings.IndexByte(timing.Indices, '%'); at >= 0 {
		atOnce = timing.Indices[at:]
	}
	timing.Indices = "1-" + strconv.Itoa(len(keep(runs, isNew))) + atOnce
	return nil
}

// newFiles returns those of the files that a listing has found which get a run.
func (l *listing) newFiles(ctx context.Context, files []file) ([]file, error) {
	if !leavesOut(l.request) {
		return files, nil
	}
	runs := make([]ivoa.RunValues, len(files))
	for i, f := range files {
		runs[i].File = ivoa.ItemName(f.item)
	}
	isNew, err := l.findNew(ctx, runs)
	return keep(files, isNew), err
}

// keep leaves a list of another length as it is, for checkInputs to refuse.
func keep[T any](list []T, isKept []bool) (kept []T) {
	if len(list) != len(isKept) {
		return list
	}
	for i, element := range list {
		if isKept[i] {
			kept = append(kept, element)
		}
	}
	return kept
}

// ownValues returns what a product is named by, for a range of an array's files or values.
func ownValues(timing *ivoa.ArrayTiming, from, to int) (runs []ivoa.RunValues) {
	for n := from; n < to; n++ {
		values := timing.RunAt(n, 0)
		if timing.Each != nil && n < len(timing.Each.Items) {
			values.File = ivoa.ItemName(timing.Each.Items[n])
		}
		runs = append(runs, values)
	}
	return runs
}

// productOf returns a place without a slash at its end, since a file and a directory count alike.
func productOf(template ivoa.Location, run ivoa.RunValues) (ivoa.Stored, error) {
	location := run.FillLocation(template, escapeValue)
	at, _ := location.Stored()
	at.Path = strings.TrimSuffix(at.Path, "/")
	if unfilled, _ := template.Stored(); location.Err() == nil && depthOf(at.Path) < depthOf(unfilled.Path) {
		return at, errors.New("a name in its path is empty")
	}
	return at, location.Err()
}

func depthOf(path string) int {
	return len(strings.FieldsFunc(path, func(r rune) bool { return r == '/' }))
}

// productsOf refuses runs that share a product, since that of one would count for the other too.
func productsOf(template ivoa.Location, runs []ivoa.RunValues) ([]ivoa.Stored, error) {
	products, maker := make([]ivoa.Stored, len(runs)), map[ivoa.Stored]string{}
	for i, run := range runs {
		product, err := productOf(template, run)
		if err != nil {
			return nil, problem.New(problem.CodeInvalid, "--unless-exists is no valid place for %.200q: %v", run.File+run.Value, err)
		}
		if other, isTaken := maker[product]; isTaken {
			return nil, problem.New(problem.CodeInvalid, "--unless-exists gives %.200q and %.200q the same product, %s; rename one, or leave it out",
				other, run.File+run.Value, product.Path)
		}
		products[i], maker[product] = product, run.File+run.Value
	}
	return products, nil
}

// findNew reports for each file or value whether it gets a run. The error says that none does, or that this can't be known.
func (l *listing) findNew(ctx context.Context, runs []ivoa.RunValues) (isNew []bool, err error) {
	template := Wanted(l.request).UnlessExists
	products, err := productsOf(template, runs)
	if err != nil {
		return nil, err
	}
	// In this order, a run that ends meanwhile is found in its array, or by its product.
	earlier, err := l.findEarlierRuns(ctx, template)
	if err != nil {
		return nil, err
	}
	exists, err := l.existing(ctx, template, products)
	if err != nil {
		return nil, err
	}
	isNew = make([]bool, len(runs))
	for i, product := range products {
		switch state := earlier.states[product]; {
		case state == runIsUnfinished:
			l.leftOut.Unfinished++
		case exists[product] && state != runHasFailed:
			l.leftOut.Done++
		case state == runHasCompleted && earlier.doubt != "":
			return nil, problem.New(problem.CodeUnavailable, "--unless-exists can't tell whether a later job is still making %s: %s", product.Path, earlier.doubt)
		default:
			isNew[i] = true
		}
	}
	if !slices.Contains(isNew, true) {
		return nil, &problem.Problem{Code: problem.CodeConflict, Detail: l.leftOut.Error(), LeftOut: &l.leftOut}
	}
	return isNew, nil
}

// existing finds the products with a few searches, however many there are. These begin at the top of the store, so that a
// directory that is missing is no error, and a store that is missing is one.
func (l *listing) existing(ctx context.Context, template ivoa.Location, products []ivoa.Stored) (map[ivoa.Stored]bool, error) {
	at, _ := template.Stored()
	fixed, top := strings.Split(at.Path, "/"), ivoa.Stored{Node: at.Node, Store: at.Store}
	var searches []search
	for _, product := range products {
		if s := (search{top, patternFor(product.Path, fixed)}); !slices.Contains(searches, s) {
			searches = append(searches, s)
		}
	}
	exists := map[ivoa.Stored]bool{}
	for _, outcome := range l.matchAll(ctx, searches, func(err error) bool { return err != nil }) {
		if refused, is := errors.AsType[*problem.Problem](outcome.err); is {
			return nil, problem.New(refused.Code, "--unless-exists can't tell which products exist: %s", problem.Reason(outcome.err))
		}
		if outcome.err != nil {
			return nil, outcome.err
		}
		for _, found := range outcome.found {
			found.Path = strings.Trim(found.Path, "/")
			exists[found] = true
		}
	}
	return exists, nil
}

// patternFor matches a path, and all others that have the same fixed names at the same depths.
func patternFor(product string, fixed []string) string {
	names := strings.Split(product, "/")
	for i, name := range names {
		switch {
		case i < len(fixed) && name == fixed[i]:
			names[i] = ivoa.QuotePattern(name)
		case strings.HasPrefix(name, "."):
			names[i] = ".*"
		default:
			names[i] = "*"
		}
	}
	return path.Join(names...)
}

// warnOfUnsentProduct notices an array that sends its results to the store of its products, but to other places there. Each
// later array would do all its work again.
func warnOfUnsentProduct(s *store.Session, array, firstRun *ivoa.ExecutionRequest, now scheduling.Instant) {
	if !leavesOut(array) {
		return
	}
	product, _ := productOf(Wanted(array).UnlessExists, ownValues(Wanted(array), 0, 1)[0]) // findNew has checked it
	elsewhere := ""
	for _, target := range asked.Targets(firstRun) {
		at, isStored := ivoa.LocationOf(target.Data).Stored()
		if !isStored || at.Node != product.Node || at.Store != product.Store {
			continue
		}
		sent := strings.TrimSuffix(at.Path, "/")
		if sent == "" || tree.Within(product.Path, sent) || tree.Within(sent, product.Path) {
			return
		}
		elsewhere = at.Path
	}
	if elsewhere != "" {
		store.Tell(s, now, ivoa.LevelWarn, "the first run doesn't send its product {product}, but its results to {target}; unless another job makes the products, "+
			"send the program's file there with --output FILE=PRODUCT", "product", product.Path, "target", elsewhere)
	}
}

// warnOfNumberedResults notices a destination that only the index tells apart, since the next array has the same indices.
func warnOfNumberedResults(s *store.Session, array *ivoa.ExecutionRequest, now scheduling.Instant) {
	if !leavesOut(array) {
		return
	}
	for _, target := range asked.Targets(array) {
		location := ivoa.LocationOf(target.Data)
		if place := withColumnsAsValue(location, Wanted(array)); !ivoa.NamesOneFile(place) && !ivoa.NamesValue(place) {
			store.Tell(s, now, ivoa.LevelWarn, "each array numbers its runs from 1, so the next one replaces what this one sends to {target}; "+
				"put a run's stem, value or column into that place", "target", location.String())
		}
	}
}
