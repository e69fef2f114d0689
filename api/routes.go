package api

import (
	"net/http"

	"starling/api/despatch"
	"starling/api/internal/proxy"
	"starling/api/internal/web"
	"starling/api/wes"
	"starling/federation/fanout"
)

// route is one operation. HEAD goes wherever GET does.
type route struct {
	method, path string
	handle       handler
}

// routes is every path of this node but those of GA4GH's standards, which have documents of
// their own. openapi.yaml describes the same, and a test compares them.
func (s *Server) routes() []route {
	const get, post, put = http.MethodGet, http.MethodPost, http.MethodPut
	find := discoveryHandlers{Broker: s.Broker}
	return []route{
		// IVOA ExecutionBroker 1.0.
		{post, "/requests", find.Ask},
		{post, "/direct", find.Direct},
		{get, "/offersets/:uuid", find.OfferSet},
		{get, "/sessions/:uuid", theSession(s.Broker.Session)},
		{post, "/sessions/:uuid", s.update},

		// What users expect beyond it.
		{post, "/policy/check", find.Policy},
		{get, "/data", find.Data},
		{get, "/software", find.Search},
		{post, "/software", find.Register},
		{get, "/sessions", s.sessions},
		{get, "/queue", siteReport(s, s.Broker.Queue)},
		{get, "/shares", siteReport(s, s.Broker.Shares)},
		{get, proxy.ExplanationPath, s.explanation},
		{get, proxy.UsagePath, s.usage},
		{post, "/sessions/:uuid/results", theSession(s.Broker.SendResults)},
		{get, proxy.SubmissionPath, s.submission},
		{post, "/sessions/:uuid/rerun", s.rerun},
		{get, "/sessions/:uuid/events", s.events},
		{get, "/sessions/:uuid/stdout", s.stdout},
		{get, "/sessions/:uuid/stderr", s.stderr},
		{get, "/sessions/:uuid/files", s.files},
		{get, resultPath, s.file},
		{get, proxy.ManifestPath, s.treeFile(despatch.RoleManifest)},
		{get, proxy.PackPath, s.treeFile(despatch.RolePack)},

		// What users send for their sessions.
		{get, "/uploads", s.uploadRoom},
		{put, "/uploads/:sha256", s.receiveUpload},
		{get, "/uploads/:sha256", s.readUpload},
		{http.MethodDelete, "/uploads", s.deleteUploads},
		{http.MethodDelete, "/uploads/:sha256", s.deleteUpload},
		{get, proxy.StagedPath, s.staged},

		// What users have by name.
		{get, proxy.HomePath, s.readHome},
		{get, proxy.HomeBare, (*web.Context).AddSlash},
		{put, proxy.HomePath, s.writeHome},
		{http.MethodDelete, proxy.HomePath, s.removeFromHome},
		{get, proxy.StoresPath, s.listStores},
		{get, proxy.StoreFilesPath, s.readStored},
		{put, proxy.StoreFilesPath, s.writeHome},
		{post, proxy.StoreFilesPath, s.uploadStored},
		{http.MethodDelete, proxy.StoreFilesPath, s.removeFromHome},
		{get, fanout.AccessRoute, s.storeAccess},
		{get, fanout.SizeRoute, s.storedSize},
		{get, fanout.MatchRoute, s.storedMatches},

		// What runs in sessions.
		{get, proxy.ConnectBare, s.connectors.AddSlash},
		{get, proxy.ConnectInside, s.connectors.Forward},
		{post, proxy.ConnectInside, s.connectors.Forward},
		{http.MethodPut, proxy.ConnectInside, s.connectors.Forward},
		{http.MethodPatch, proxy.ConnectInside, s.connectors.Forward},
		{http.MethodDelete, proxy.ConnectInside, s.connectors.Forward},
		{http.MethodOptions, proxy.ConnectInside, s.connectors.Forward},
		{post, proxy.LinkPath, s.connectors.CreateLink},
		{get, proxy.EnterPath, s.connectors.Enter},
		{get, proxy.ShellPath, s.openShell},

		// The despatch protocol.
		{post, "/executors", s.register},
		{get, "/executors", s.executors},
		{http.MethodDelete, "/executors/:uuid", s.signOff},
		{post, "/executors/:uuid/despatch", s.despatch},
		{post, "/executors/:uuid/estimates", s.estimates},
		{post, "/history/:ref/updates", s.report},
		{post, "/history/:ref/completion", s.complete},
		{get, proxy.JoinShellPath, s.joinShell},
		{put, "/history/:ref/files/*", s.receiveFile},
		{put, "/history/:ref/files", s.receiveFile},

		// The record.
		{get, "/history", s.records.History},
		{get, "/history/:ref", s.records.HistoryEntry},
		{get, "/history/:ref/updates", s.records.Updates},
		{get, "/charges", s.records.Charges},
		{get, "/accounts", s.records.Accounts},
		{get, "/accounts/:id/entries", s.records.Entries},
		{get, "/statements", s.records.Statement},
		{get, "/reports", s.records.Report},
		{get, "/reports/apel", s.records.APELSummaries},
		{post, "/pledges", s.records.Pledge},
		{get, "/audit", s.records.Audit},

		// What is ordered of the ledger.
		{get, "/budgets", s.records.Budgets},
		{get, "/allocations", s.records.Allocations},
		{post, "/allocations", s.records.Allocate},
		{post, "/owners", s.records.Enrol},
		{post, "/history/:ref/corrections", s.records.Correct},
		{post, "/history/:ref/refunds", s.records.Refund},
		{post, "/history/:ref/discounts", s.records.Discount},
		{get, "/disputes", s.records.Disputes},
		{post, "/history/:ref/dispute", s.records.Dispute},
		{post, "/history/:ref/dispute/answer", s.records.AnswerDispute},

		// Closed periods.
		{get, "/archives", s.archives},
		{post, "/archives", s.closePeriod},
		{http.MethodDelete, "/archives/:period", s.cancelClosing},
		{get, "/archives/:period/:part/:file", s.archiveFile},

		// The federation and its nodes.
		{get, "/federation/nodes", s.federation.Nodes},
		{get, "/federation/log", s.federation.LogStatus},
		{get, "/federation/revocations", s.federation.Revocations},
		{post, "/federation/revocations", s.federation.Revoke},
		{post, "/federation/finalise", s.federation.Finalise},
		{post, "/federation/names", s.federation.AssignName},
		{get, "/federation/rules", s.federation.Rules},
		{post, approvalsPath, s.federation.Approve},
		{post, "/federation/leave", s.federation.LeaveFederation},
		{http.MethodDelete, "/federation/nodes/:name", s.federation.RemoveNode},

		{get, "/maintenance", s.federation.Closures},
		{post, "/maintenance", s.federation.Drain},
		{http.MethodDelete, "/maintenance", s.federation.Resume},
		{post, "/maintenance/capacity", s.federation.Resize},

		// VOSI 1.1, and what there is to know of the node.
		{get, availabilityPath, s.availability},
		{get, capabilitiesPath, s.capabilities},
		{get, healthPath, s.healthy},
		{get, readyPath, s.ready},
		{get, metricsPath, s.showMetrics},
		{get, documentPath, s.document},
		{get, web.ResourcePath, s.resource},
		{get, "/", s.index},
	}
}

// The paths that need no identity, and the metrics, which need a role.
const (
	availabilityPath = "/availability"
	capabilitiesPath = "/capabilities"
	healthPath       = "/healthz"
	readyPath        = "/readyz"
	documentPath     = "/openapi.yaml"
	metricsPath      = "/metrics"
)

// openToAll reports whether anybody may ask: whoever looks for a broker, or looks
// after one, has no token yet; and a one-time link is its own.
func openToAll(path string) bool {
	switch path {
	case availabilityPath, capabilitiesPath, healthPath, readyPath, documentPath, web.ResourcePath, proxy.EnterPath, wes.LoginPath:
		return true
	}
	return false
}
