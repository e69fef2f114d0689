package api

import (
	"net/http"

	"starling/api/despatch"
	"starling/api/internal/proxy"
	"starling/api/internal/web"
	"starling/api/tes"
	"starling/api/wes"
	"starling/api/wire"
	"starling/federation/fanout"
	"starling/node/audit"
)

// route is one operation. HEAD goes wherever GET does.
type route struct {
	method, path string
	rule         rule
	handle       handler
}

// routes is every path of this node but those of GA4GH's standards, which have documents of
// their own. openapi.yaml describes the same, docs/trust.md has the same rules, and tests compare them.
func (s *Server) routes() []route {
	const get, post, put = http.MethodGet, http.MethodPost, http.MethodPut
	find := discoveryHandlers{Broker: s.Broker}
	return []route{
		// IVOA ExecutionBroker 1.0.
		{post, "/requests", forUsers, find.Ask},
		{post, "/direct", forUsers, find.Direct},
		{get, "/offersets/:uuid", forOwnerAndStaff, find.OfferSet},
		{get, "/sessions/:uuid", forReaders, theSession(s.Broker.Session)},
		{post, "/sessions/:uuid", forOwnerManagersAndOperators, s.update},

		// What users expect beyond it.
		{post, "/policy/check", forCallers, find.Policy},
		{get, "/data", forCallers, find.Data},
		{get, "/software", forCallers, find.Search},
		{post, "/software", forUsers, find.Register},
		{get, "/sessions", forCallers, s.sessions},
		{get, "/queue", forCallers, siteReport(s, s.Broker.Queue)},
		{get, "/shares", forCallers, siteReport(s, s.Broker.Shares)},
		{get, proxy.ExplanationPath, forOwnerAndStaff, s.explanation},
		{get, "/sessions/:uuid/cost", forReaders, s.cost},
		{get, proxy.UsagePath, forReaders, s.usage},
		{get, "/sessions/:uuid/provenance", forReaders, s.provenance},
		{post, "/sessions/:uuid/results", forOwnerAndOperators, theSession(s.Broker.SendResults)},
		{http.MethodDelete, "/sessions/:uuid/results", forOwnerAndOperators, s.deleteResults},
		{get, proxy.SubmissionPath, forOwner, s.submission},
		{post, "/sessions/:uuid/rerun", forOwner, s.rerun},
		{get, "/sessions/:uuid/events", forReaders, s.events},
		{get, "/sessions/:uuid/stdout", forReaders, s.stdout},
		{get, "/sessions/:uuid/stderr", forReaders, s.stderr},
		{get, "/sessions/:uuid/files", forReaders, s.files},
		{get, resultPath, forReaders.andEngines(), s.file},
		{get, proxy.ManifestPath, forReaders, s.treeFile(despatch.RoleManifest)},
		{get, proxy.PackPath, forReaders, s.treeFile(despatch.RolePack)},
		{get, proxy.BundlePath, forReaders, s.bundle},

		// What users send for their sessions.
		{get, "/uploads", forCallers, s.uploadRoom},
		{put, "/uploads/:sha256", forCallers, s.receiveUpload},
		{get, "/uploads/:sha256", forCallers, s.readUpload},
		{http.MethodDelete, "/uploads", forCallers, s.deleteUploads},
		{http.MethodDelete, "/uploads/:sha256", forCallers, s.deleteUpload},
		{get, proxy.StagedPath, forItsExecutor, s.staged},

		// What users have by name.
		{get, proxy.HomePath, forUsersStores.andEngines(), s.readHome},
		{get, proxy.HomeBare, forCallers.andEngines(), (*web.Context).AddSlash},
		{put, proxy.HomePath, forUsersStores.andEngines(), s.writeHome},
		{http.MethodDelete, proxy.HomePath, forUsersStores.andEngines(), s.removeFromHome},
		{get, proxy.StoresPath, forUsersStores, s.listStores},
		{get, proxy.StoreFilesPath, forUsersStores, s.readStored},
		{put, proxy.StoreFilesPath, forUsersStores, s.writeHome},
		{post, proxy.StoreFilesPath, forUsersStores, s.uploadStored},
		{http.MethodDelete, proxy.StoreFilesPath, forUsersStores, s.removeFromHome},
		{post, proxy.CopiesPath, forUsersStores, s.copyStored},
		{post, proxy.RenamesPath, forUsersStores, s.renameStored},
		{post, fanout.GrantRoute, forUsers, s.grantStores},
		{get, fanout.AccessRoute, forUsers, s.storeAccess},
		{get, fanout.SizeRoute, forUsers, s.storedSize},
		{get, fanout.MatchRoute, forUsers, s.storedMatches},

		// What runs in sessions.
		{get, proxy.ConnectBare, forOwner, s.connectors.AddSlash},
		{get, proxy.ConnectInside, forOwner, s.connectors.Forward},
		{post, proxy.ConnectInside, forOwner, s.connectors.Forward},
		{http.MethodPut, proxy.ConnectInside, forOwner, s.connectors.Forward},
		{http.MethodPatch, proxy.ConnectInside, forOwner, s.connectors.Forward},
		{http.MethodDelete, proxy.ConnectInside, forOwner, s.connectors.Forward},
		{http.MethodOptions, proxy.ConnectInside, forOwner, s.connectors.Forward},
		{post, proxy.LinkPath, forOwner, s.connectors.CreateLink},
		{get, proxy.EnterPath, forAnybody, s.connectors.Enter},
		{get, proxy.ShellPath, forOwner, s.openShell},

		// The despatch protocol.
		{post, "/executors", forExecutors, s.register},
		{get, "/executors", forCallers.andExecutors(), s.executors},
		{http.MethodDelete, "/executors/:uuid", forItsExecutor, s.signOff},
		{post, "/executors/:uuid/despatch", forItsExecutor, s.despatch},
		{post, "/executors/:uuid/estimates", forItsExecutor, s.estimates},
		{post, "/history/:ref/updates", forItsExecutor, s.report},
		{post, "/history/:ref/completion", forItsExecutor, s.complete},
		{get, proxy.JoinShellPath, forItsExecutor, s.joinShell},
		{put, "/history/:ref/files/*", forItsExecutor, s.receiveFile},
		{put, "/history/:ref/files", forItsExecutor, s.receiveFile},

		// The record.
		{get, "/history", forCallers, s.records.History},
		{get, "/history/:ref", forOwnerAndStaff, s.records.HistoryEntry},
		{get, "/history/:ref/updates", forOwnerAndStaff, s.records.Updates},
		{get, "/charges", forCallers, s.records.Charges},
		{get, "/accounts", forCallers, s.records.Accounts},
		{get, "/accounts/:id/entries", forPayers, s.records.Entries},
		{get, "/statements", forCallers, s.records.Statement},
		{get, "/reports", forCallers, s.records.Report},
		{get, "/reports/apel", forStaff, s.records.APELSummaries},
		{post, "/pledges", forAccountants(audit.ActionPledge), s.records.Pledge},
		{get, "/audit", forCallers, s.records.Audit},

		// What is ordered of the ledger.
		{get, "/budgets", forCallers, s.records.Budgets},
		{get, "/allocations", forCallers, s.records.Allocations},
		{post, "/allocations", forDecidingSiteAndManagers, s.records.Allocate},
		{post, "/allocations/table", forDecidingSite, s.records.AllocateTable},
		{post, "/owners", forDecidingSite, s.records.Enrol},
		{post, "/history/:ref/corrections", forDecidingSite, s.records.Correct},
		{post, "/history/:ref/refunds", forDecidingSite, s.records.Refund},
		{post, "/history/:ref/discounts", forDecidingSite, s.records.Discount},
		{get, "/disputes", forCallers, s.records.Disputes},
		{post, "/history/:ref/dispute", forPayers, s.records.Dispute},
		{post, "/history/:ref/dispute/answer", forDecidingSite, s.records.AnswerDispute},

		// Closed periods.
		{get, "/archives", forStaff, s.archives},
		{post, "/archives", forAccountants(audit.ActionClose), s.closePeriod},
		{http.MethodDelete, "/archives/:period", forAccountants(audit.ActionClose), s.cancelClosing},
		{get, "/archives/:period/:part/:file", forStaff, s.archiveFile},

		// The federation and its nodes.
		{get, "/federation/nodes", forCallers, s.federation.Nodes},
		{get, "/federation/log", forCallers, s.federation.LogStatus},
		{get, "/federation/revocations", forStaff, s.federation.Revocations},
		{post, "/federation/revocations", forOperators(audit.ActionRevoke), s.federation.Revoke},
		{post, "/federation/finalise", forOperators(audit.ActionFinalise), s.federation.Finalise},
		{post, "/federation/names", forOperators(audit.ActionAssign), s.federation.AssignName},
		{get, "/federation/rules", forCallers, s.federation.Rules},
		{post, approvalsPath, forAccountants(audit.ActionApprove), s.federation.Approve},
		{post, "/federation/leave", forOperators(audit.ActionLeave), s.federation.LeaveFederation},
		{http.MethodDelete, "/federation/nodes/:name", forOperators(audit.ActionExpel), s.federation.RemoveNode},

		{get, "/disks", forStaff, s.federation.Disks},
		{get, "/maintenance", forCallers, s.federation.Closures},
		{post, "/maintenance", forOperators(audit.ActionDrain), s.federation.Drain},
		{http.MethodDelete, "/maintenance", forOperators(audit.ActionDrain), s.federation.Resume},
		{post, "/maintenance/capacity", forOperators(audit.ActionDrain), s.federation.Resize},

		// VOSI 1.1, and what there is to know of the node.
		{get, availabilityPath, forAnybody, s.availability},
		{get, capabilitiesPath, forAnybody, s.capabilities},
		{get, healthPath, forAnybody, s.healthy},
		{get, readyPath, forAnybody, s.ready},
		{get, wire.ProxyCheckPath, forAnybody, s.checkStream},
		{http.MethodPatch, wire.ProxyCheckPath, forAnybody, s.checkUpload},
		{get, metricsPath, forStaff, s.showMetrics},
		{get, documentPath, forAnybody, s.document},
		{get, "/openapi.json", forAnybody, s.documentAsJSON},
		{get, web.ResourcePath, forAnybody, s.resource},
		{get, "/", forCallers.andExecutors(), s.index},
	}
}

// facadeRules are the rules of the routes that TES, WES and SRCNet's jobs API bring.
func facadeRules() map[endpoint]rule {
	const get, post, run = http.MethodGet, http.MethodPost, wes.Base + "/runs/:run"
	rules := map[endpoint]rule{
		{get, wes.InfoPath}:         forAnybody,
		{get, wes.LoginPath}:        forAnybody,
		{get, wes.Base + "/runs"}:   forCallers,
		{post, wes.Base + "/runs"}:  forUsers,
		{get, run}:                  forReaders,
		{get, run + "/status"}:      forReaders,
		{post, run + "/cancel"}:     forOwnerManagersAndOperators,
		{get, run + "/tasks"}:       forReaders,
		{get, run + "/tasks/:task"}: forReaders,

		{post, "/v1/jobs"}:             forUsers,
		{get, "/v1/jobs"}:              forCallers,
		{get, "/v1/jobs/:job"}:         forOwner,
		{get, "/v1/jobs/:job/logs"}:    forOwner,
		{post, "/v1/jobs/:job/cancel"}: forOwner,
	}
	for _, base := range tes.Bases {
		rules[endpoint{get, base + "/service-info"}] = forCallers.andEngines()
		rules[endpoint{get, base + "/tasks"}] = forCallers.andEngines()
		rules[endpoint{post, base + "/tasks"}] = forUsers.andEngines()
		rules[endpoint{get, base + proxy.TaskPath}] = forReaders.andEngines()
		rules[endpoint{post, base + proxy.TaskPath}] = forOwnerManagersAndOperators.andEngines()
	}
	return rules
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
