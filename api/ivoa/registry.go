package ivoa

import (
	"reflect"
	"strings"
)

// families is the registry of kinds. The schema's abstract kinds are left out:
// a document that names one says nothing that could be carried out.
func families() []Family {
	families := []Family{
		{Iface: typeOf[Executable](), Kinds: map[string]reflect.Type{
			KindDockerContainer:      typeOf[DockerContainer](),
			KindSingularityContainer: typeOf[SingularityContainer](),
			KindJupyterNotebook:      typeOf[JupyterNotebook](),
			KindProcess:              typeOf[Process](),
			KindSequence:             typeOf[Sequence](),
			KindTask:                 typeOf[Task](),
			KindWorkflow:             typeOf[Workflow](),
		}, Unknown: typeOf[UnknownExecutable]()},
		{Iface: typeOf[ComputeResource](), Kinds: map[string]reflect.Type{
			KindSimpleCompute:   typeOf[SimpleComputeResource](),
			KindMachinesCompute: typeOf[SimpleComputeResource](),
		}, Unknown: typeOf[UnknownComputeResource]()},
		{Iface: typeOf[Extra](), Kinds: map[string]reflect.Type{
			KindGPUs:      typeOf[GPUs](),
			KindAttribute: typeOf[Attribute](),
		}, Unknown: typeOf[UnknownExtra]()},
		{Iface: typeOf[StorageResource](), Kinds: map[string]reflect.Type{
			KindSimpleStorage: typeOf[SimpleStorageResource](),
		}, Unknown: typeOf[UnknownStorageResource]()},
		{Iface: typeOf[DataResource](), Kinds: map[string]reflect.Type{
			KindSimpleData: typeOf[SimpleDataResource](),
			KindS3Data:     typeOf[S3DataResource](),
			KindRucioData:  typeOf[RucioDataResource](),
			KindIvoaData:   typeOf[IvoaDataResource](),
			KindSkaoData:   typeOf[SkaoDataResource](),
		}, Unknown: typeOf[UnknownDataResource]()},
		{Iface: typeOf[VolumeMount](), Kinds: map[string]reflect.Type{
			KindSimpleVolume: typeOf[SimpleVolumeMount](),
		}, Unknown: typeOf[UnknownVolumeMount]()},
		{Iface: typeOf[CostItem](), Kinds: map[string]reflect.Type{
			KindFloatCost: typeOf[FloatCost](),
		}, Unknown: typeOf[UnknownCost]()},
		{Iface: typeOf[MetricItem](), Kinds: map[string]reflect.Type{
			KindFloatMetric: typeOf[FloatMetric](),
		}, Unknown: typeOf[UnknownMetric]()},
		{Iface: typeOf[Timing](), Kinds: map[string]reflect.Type{
			KindFlexibleTiming:        typeOf[FlexibleTiming](),
			KindFixedTiming:           typeOf[FixedTiming](),
			KindMonitorTiming:         typeOf[MonitorTiming](),
			KindMinimumIntervalTiming: typeOf[MinimumIntervalTiming](),
			KindEphemerisTiming:       typeOf[EphemerisTiming](),
			KindArrayTiming:           typeOf[ArrayTiming](),
			KindGroupsTiming:          typeOf[ArrayTiming](),
			KindValuesTiming:          typeOf[ArrayTiming](),
			KindProductsTiming:        typeOf[ArrayTiming](),
			KindHeldTiming:            typeOf[ArrayTiming](),
			KindPipelineTiming:        typeOf[ArrayTiming](),
			KindRunsTiming:            typeOf[ArrayTiming](),
		}, Unknown: typeOf[UnknownTiming]()},
		{Iface: typeOf[Option](), Kinds: map[string]reflect.Type{
			KindStringValueOption:  typeOf[StringValueOption](),
			KindEnumValueOption:    typeOf[EnumValueOption](),
			KindIntegerValueOption: typeOf[IntegerValueOption](),
			KindIntegerDeltaOption: typeOf[IntegerDeltaOption](),
		}, Unknown: typeOf[UnknownOption]()},
		{Iface: typeOf[Update](), Kinds: map[string]reflect.Type{
			KindStringValueUpdate:  typeOf[StringValueUpdate](),
			KindEnumValueUpdate:    typeOf[EnumValueUpdate](),
			KindIntegerValueUpdate: typeOf[IntegerValueUpdate](),
			KindIntegerDeltaUpdate: typeOf[IntegerDeltaUpdate](),
		}, Unknown: typeOf[UnknownUpdate]()},
	}
	for i := range families {
		families[i].Short = map[string]string{}
		for kind := range families[i].Kinds {
			families[i].Short[strings.ToLower(nameOfKind(kind))] = kind
			families[i].Short[strings.ToLower(ShortKind(kind))] = kind
		}
	}
	return families
}

func documents() []Document {
	return []Document{
		{Typ: typeOf[ExecutionRequest](), Root: "offers-request"},
		{Typ: typeOf[OfferSet](), Root: "offers-response", Kind: KindOfferSet},
		{Typ: typeOf[Session](), Root: "execution", Kind: KindScheduledSession, Must: true},
		{Typ: typeOf[SessionList](), Root: "executions"},
	}
}

func typeOf[T any]() reflect.Type { return reflect.TypeFor[T]() }
