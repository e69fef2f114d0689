package ivoa

import "strings"

// Schema is the base of every kind that ExecutionBroker 1.0 defines.
const Schema = "https://www.purl.org/ivoa.net/Calycopis-openapi/schema/v1.0/kinds"

// ShortKind is what people call a kind: docker-container, process, simple-data.
// Several kinds may share one, but none that may stand in one place: there, documents
// may have it for the kind.
func ShortKind(kind string) string {
	name := strings.TrimSuffix(nameOfKind(kind), "-resource")
	if i := strings.LastIndexByte(name, '-'); i > 0 && strings.Trim(name[i:], "-.0123456789") == "" {
		name = name[:i] // its version
	}
	return name
}

// nameOfKind is the last part of a kind: simple-data-resource, process-1.0.
func nameOfKind(kind string) string {
	return strings.TrimSuffix(kind[strings.LastIndexAny(kind, "/:")+1:], ".yaml")
}

// Executables.
const (
	KindDockerContainer      = Schema + "/executable/docker-container.yaml"
	KindSingularityContainer = Schema + "/executable/singularity-container.yaml"
	KindJupyterNotebook      = Schema + "/executable/jupyter-notebook.yaml"
	// KindProcess is ours: a program of the node itself, with its arguments.
	KindProcess = "urn:starling:executable:process-1.0"
	// KindSequence is ours: a user's own list of actions, handed to the executor as it stands.
	KindSequence = "urn:starling:executable:sequence-1.0"
	// KindTask is ours: containers and processes one after the other, and results.
	KindTask = "urn:starling:executable:task-1.0"
	// KindWorkflow is ours: an engine that sends the steps of a workflow to other sites.
	KindWorkflow = "urn:starling:executable:workflow-1.0"
)

// Timings, which are our own.
const (
	KindFlexibleTiming        = "urn:starling:timing:flexible-1.0"
	KindFixedTiming           = "urn:starling:timing:fixed-1.0"
	KindMonitorTiming         = "urn:starling:timing:monitor-1.0"
	KindMinimumIntervalTiming = "urn:starling:timing:minimum-interval-1.0"
	KindEphemerisTiming       = "urn:starling:timing:ephemeris-1.0"
	KindArrayTiming           = "urn:starling:timing:array-1.0"
	// KindRunsTiming is an ArrayTiming with members or placeholders that a node which knows only KindArrayTiming would ignore.
	KindRunsTiming = "urn:starling:timing:runs-1.0"
	// KindPipelineTiming is the same for a node which knows only those two.
	KindPipelineTiming = "urn:starling:timing:pipeline-1.0"
	// KindValuesTiming is the same for a node which knows only those three.
	KindValuesTiming = "urn:starling:timing:values-1.0"
	// KindGroupsTiming is the same for a node which knows only those four.
	KindGroupsTiming = "urn:starling:timing:groups-1.0"
	// KindProductsTiming is the same for a node which knows only those five.
	KindProductsTiming = "urn:starling:timing:products-1.0"
	// KindHeldTiming is an ArrayTiming whose job or array is held from the start.
	KindHeldTiming = "urn:starling:timing:held-1.0"
)

// Compute, storage and volumes.
const (
	KindSimpleCompute = Schema + "/compute/simple-compute-resource.yaml"
	// KindMachinesCompute is ours: several equal machines. It is a kind, so that a node that doesn't know it refuses it.
	KindMachinesCompute = "urn:starling:compute:machines-1.0"
	KindSimpleStorage   = Schema + "/storage/simple-storage-resource.yaml"
	KindSimpleVolume    = Schema + "/volume/simple-volume-mount.yaml"
)

// Extras of compute resources, which are our own.
const (
	KindGPUs      = "urn:starling:extra:gpu-1.0"
	KindAttribute = "urn:starling:extra:attribute-1.0"
)

// Data resources.
const (
	KindSimpleData = Schema + "/data/simple-data-resource.yaml"
	KindS3Data     = Schema + "/data/S3-data-resource.yaml"
	KindRucioData  = Schema + "/data/rucio-data-resource.yaml"
	KindIvoaData   = Schema + "/data/ivoa-data-resource.yaml"
	KindSkaoData   = Schema + "/data/skao-data-resource.yaml"
)

// Sessions and offer sets. The schema's mappings name no kind for an offer set;
// this is the one that the reference implementation writes.
const (
	KindSimpleSession    = Schema + "/session/simple-execution-session.yaml"
	KindScheduledSession = Schema + "/session/scheduled-execution-session.yaml"
	KindOfferSet         = Schema + "/offerset/execution-offerset.yaml"
)

// Costs and metrics, and the types of each in use.
const (
	KindFloatCost   = Schema + "/costs/simple-minmax-float-cost.yaml"
	KindFloatMetric = Schema + "/metrics/simple-minmax-float-metric.yaml"

	CostPrefix   = "urn:ivoa:calycopis:cost:"
	CostMonetary = CostPrefix + "monetary"
	CostEnergy   = CostPrefix + "energy"
	CostCarbon   = CostPrefix + "carbon"

	MetricPrefix             = "urn:ivoa:calycopis:metric:"
	MetricComputePerformance = MetricPrefix + "compute-performance"
	MetricIOThroughput       = MetricPrefix + "io-throughput"
)

// Options, which a service offers, and the updates that take them up.
const (
	KindStringValueOption  = "uri:string-value-option"
	KindEnumValueOption    = "uri:enum-value-option"
	KindIntegerValueOption = "uri:integer-value-option"
	KindIntegerDeltaOption = "uri:integer-delta-option"

	KindStringValueUpdate  = "uri:string-value-update"
	KindEnumValueUpdate    = "uri:enum-value-update"
	KindIntegerValueUpdate = "uri:integer-value-update"
	KindIntegerDeltaUpdate = "uri:integer-delta-update"
)

// Connectors. Their kinds are open: the schema maps none.
const (
	KindDockerStdout = Schema + "/executable/docker-container-stdout-get.yaml"
	KindDockerStderr = Schema + "/executable/docker-container-stderr-get.yaml"
	// KindPage is ours: a page of another service, which a browser opens by itself.
	KindPage = "urn:starling:connector:page-1.0"
)
