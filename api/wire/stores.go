package wire

// FieldAsUser is the field of the problem with which a node refuses to open a store that only jobs can use.
const FieldAsUser = "asUser"
