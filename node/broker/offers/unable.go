package offers

import (
	"cmp"
	"maps"
	"slices"
	"strings"

	"starling/api/despatch"
	"starling/api/ivoa"
	"starling/federation/identity"
	"starling/federation/text"
	"starling/node/broker/booking"
	"starling/node/broker/request"
	"starling/node/engine"
	"starling/node/store"
)

// unable says why no pool of this node could run a question's executable.
func (q *Inquiry) unable(tx *engine.Tx) ivoa.Message {
	now := tx.Now()
	if why := q.whyNeverKept(tx); why != nil {
		return why[0]
	}
	if q.Executor != (identity.UUID{}) {
		return ivoa.NewMessage(now.Time(), ivoa.LevelError, ivoa.MessageNotSupported,
			"{site}: the executor with the storage that you want to reuse can't run this job, or is offline", "site", string(q.svc.Name))
	}
	var kinds []string
	var nearest *booking.Executor // that runs the kind, and lacks least
	taken := q.svc.taken(tx, q)
	for _, id := range slices.SortedFunc(maps.Keys(q.svc.booking.Executors(tx)), store.CompareUUIDs) {
		e := q.svc.booking.Executors(tx)[id]
		if !e.Alive(now) {
			continue
		}
		if e.Runs(q.Kind) && (!taken || !e.Registration.Simulated) && (nearest == nil || e.Lacks(q.DataKinds) < nearest.Lacks(q.DataKinds)) {
			nearest = e
		}
		for _, k := range e.Registration.Kinds {
			if !request.IsData(k) {
				kinds = request.AddOnce(kinds, ivoa.ShortKind(k))
			}
		}
	}
	if nearest != nil {
		return q.unstageable(tx, nearest)
	}
	program := ivoa.ShortKind(q.Kind)
	text.SortByNearness(kinds, program)
	if q.Kind == ivoa.KindDockerContainer {
		program = "containers" // what people ask for who name an image
	}
	known := strings.Join(kinds, ", ")
	if known == "" {
		known = "nothing at present"
	}
	return ivoa.NewMessage(now.Time(), ivoa.LevelError, ivoa.MessageNotSupported,
		"{site} has no executor that runs {program}; its executors run: {kinds}", "site", string(q.svc.Name), "program", program, "kind", q.Kind, "kinds", known)
}

// unstageable says which data an executor that runs the kind can't stage.
func (q *Inquiry) unstageable(tx *engine.Tx, e *booking.Executor) ivoa.Message {
	if why := cmp.Or(q.unlent(e), q.unlocated()); why != nil {
		return *why
	}
	if e.NeedsLogins() && q.svc.LocalUsers == nil {
		return ivoa.NewMessage(q.svc.Now().Time(), ivoa.LevelError, ivoa.MessageLogin,
			"{site} has an executor that runs jobs under their users' logins, but knows no logins: tell its operator", "site", string(q.svc.Name))
	}
	for _, kind := range q.DataKinds {
		if why := q.unrunnable(e, kind); why != nil {
			return *why
		}
		if name, wanted, is := store.NeededAttribute(kind); is && !e.Stages(kind) {
			return q.withoutAttribute(tx, name, wanted)
		}
		if kind == despatch.KindKeptStorage && !slices.Contains(e.Registration.Kinds, kind) {
			return ivoa.NewMessage(q.svc.Now().Time(), ivoa.LevelError, ivoa.MessageNotSupported,
				"{site} has no executor that runs {program} and keeps storage after the job ends", "site", string(q.svc.Name), "program", ivoa.ShortKind(q.Kind), "kind", q.Kind)
		}
		if kind == despatch.KindDataToken && !slices.Contains(e.Registration.Kinds, kind) {
			return ivoa.NewMessage(q.svc.Now().Time(), ivoa.LevelError, ivoa.MessageNotSupported,
				"{site} has no executor that runs {program} and fetches data that need a token", "site", string(q.svc.Name), "program", ivoa.ShortKind(q.Kind), "kind", q.Kind)
		}
		if strings.HasPrefix(kind, despatch.KindChecksums) && !e.Stages(kind) {
			return ivoa.NewMessage(q.svc.Now().Time(), ivoa.LevelError, ivoa.MessageNotSupported,
				"{site} has no executor that runs {program} and verifies checksums other than SHA-256", "site", string(q.svc.Name), "program", ivoa.ShortKind(q.Kind), "kind", q.Kind)
		}
		if name, scheme, located := strings.Cut(kind, request.LocatedAt); !e.Stages(kind) && located {
			return ivoa.NewMessage(q.svc.Now().Time(), ivoa.LevelError, ivoa.MessageNotSupported,
				"{site} can't fetch {data} by {schemes}", "site", string(q.svc.Name), "data", ivoa.ShortKind(name), "kind", name, "schemes", scheme)
		} else if !e.Stages(kind) {
			return ivoa.NewMessage(q.svc.Now().Time(), ivoa.LevelError, ivoa.MessageNotSupported,
				"{site} can't fetch the data ({data}): none of its catalogues says where they are", "site", string(q.svc.Name), "data", ivoa.ShortKind(name), "kind", name)
		}
	}
	return ivoa.NewMessage(q.svc.Now().Time(), ivoa.LevelError, ivoa.MessageNotSupported,
		"{site} can't fetch data from {schemes}; it supports {known}", "site", string(q.svc.Name),
		"schemes", strings.Join(q.Schemes, " "), "known", strings.Join(e.Registration.Schemes, " "))
}

// unrunnable says which program an executor can't run; nil: the need is no program's, or it can.
func (q *Inquiry) unrunnable(e *booking.Executor, need string) *ivoa.Message {
	if e.Stages(need) {
		return nil
	}
	no := func(template string, pairs ...string) *ivoa.Message {
		m := ivoa.NewMessage(q.svc.Now().Time(), ivoa.LevelError, ivoa.MessageNotSupported, "{site} "+template,
			append([]string{"site", string(q.svc.Name), "program", ivoa.ShortKind(q.Kind), "kind", q.Kind}, pairs...)...)
		return &m
	}
	locations, isImage := request.IsImage(need)
	files, isFile := request.NeededImageFiles(need)
	switch {
	case q.svc.LocalUsers != nil && isAsUserNeed(q.svc.Stores, need):
		return no("has no executor that has the job's store; tell its operator")
	case q.svc.LocalUsers != nil && strings.HasPrefix(need, despatch.KindLive):
		return no("{why}", "why", q.svc.whyNotLive())
	case strings.HasPrefix(need, despatch.KindLive):
		return no("has no executor that runs {program} in a directory of its homes or stores (shared.directory): upload a local --workdir, or use another site")
	case strings.HasPrefix(need, request.EngineNeed("")):
		return no("has no executor with the engine {engine} that can run this job at present", "engine", strings.TrimPrefix(need, request.EngineNeed("")))
	case need == request.ByDescriptor:
		return no("can mount only a whole home or store in a container, not a subdirectory. Specify the home itself, or run a process")
	case need == despatch.KindLogin:
		return no("has no executor at present that runs {program} under your own login")
	case need == despatch.KindSIF:
		return no("runs no SIF images: they require Apptainer or Singularity. Name an image in a Docker registry instead")
	case isFile:
		return no("has no image {image}: its image directories are {directories}. To upload your own image file, give a relative path",
			"image", strings.Join(files, ", "), "directories", cmp.Or(strings.Join(e.Registration.ImageDirectories, ", "), "none"))
	case isImage && len(locations) > 0 && len(e.Registration.ListedImages) > 0:
		return no("runs only the images that its platform lists, which don't include {image}; the closest matches are {images}",
			"image", strings.Join(locations, ", "), "images", strings.Join(nearestImages(e.Registration.ListedImages, locations[0]), ", "))
	case isImage && len(e.Registration.Images) > 0 && !request.HasDigest(locations):
		return no("doesn't run the image {image}; it runs {images}",
			"image", strings.Join(locations, ", "), "images", strings.Join(e.Registration.Images, ", "))
	case (isImage || need == ivoa.KindDockerContainer) && len(e.Registration.Images) > 0:
		return no("has no container engine, which is needed for an image with a digest, a platform, ports, labels, or no command")
	case isImage && len(locations) > 0:
		return no("can't run the image {image}: it runs no containers", "image", strings.Join(locations, ", "))
	case isImage || need == ivoa.KindDockerContainer:
		return no("runs no containers")
	case need == ivoa.KindProcess:
		return no("has no executor that can run a {step} step inside a {program}", "step", ivoa.ShortKind(need))
	case strings.HasPrefix(need, despatch.KindPorts):
		return no("has no executor that runs {program} and forwards ports")
	case request.IsGangKind(need):
		return no("can't run a {program} on several machines: {why}", "why", whyNoGang(e.Registration))
	case despatch.IsInstallerKind(need):
		return no("can't install {what}: {why}", "what", despatch.InstalledBy(need), "why", whyNoInstaller(e.Registration, need))
	case need == despatch.KindAlias:
		return no("can't make the directory of a {program} available at the absolute path used in the script: write relative paths")
	case need == despatch.KindChanges:
		return no("has no executor that can pass on a directory or copy a writable input: --fresh-workdir starts from your own files, and an input without :rw needs no copy")
	case need == despatch.KindTask:
		return no("has no executor that runs {program} and can redirect its output to files or rename its inputs")
	}
	return nil
}

// whyNoInstaller says why an executor lacks a kind of despatch.IsInstallerKind.
func whyNoInstaller(r despatch.Registration, kind string) string {
	var channels []string
	for _, has := range r.Kinds {
		if channel, is := strings.CutPrefix(has, despatch.KindChannel); is {
			channels = append(channels, channel)
		}
	}
	why := map[string]string{despatch.KindRequirements: r.NoRequirements, despatch.KindUV: r.NoUV, despatch.KindConda: r.NoConda}[kind]
	if strings.HasPrefix(kind, despatch.KindChannel) && channels != nil {
		why = "it allows only " + strings.Join(channels, ", ") + "; change the channels in your file"
	}
	return cmp.Or(text.Line(why, maxExcuse), "its executor doesn't support that")
}

// maxExcuse bounds an executor's own reason, in bytes.
const maxExcuse = 300
