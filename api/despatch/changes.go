package despatch

// KindChanges is what an executor registers among its kinds that understands Volume.Copy.
const KindChanges = "urn:starling:data:changes-1.0"
