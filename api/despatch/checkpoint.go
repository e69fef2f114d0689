package despatch

// RoleCheckpoint is the role of the tar archive in which an executor sends a checkpoint, with its size and
// checksum. Once all of it has arrived, it replaces the session's previous checkpoint. No completion lists it.
const RoleCheckpoint = "checkpoint"

// Checkpoint describes the directory in which a program keeps its state from one attempt to the next. The
// executor makes the directory, names it in $STARLING_CHECKPOINT, and sends its content after a StopPreempted.
type Checkpoint struct {
	// MaxBytes is the size of the largest archive that the node accepts; 0: it accepts none.
	MaxBytes int64 `json:"maxBytes"`
	// Restore is the archive to unpack into the directory before the first action; nil: the directory starts
	// empty. If that fails, the attempt fails.
	Restore *Stage `json:"restore,omitempty"`
	// AtLimit asks for the content also when the walltime is over, or the program exits with ExitRequeue.
	AtLimit bool `json:"atLimit,omitzero"`
}

// ExitRequeue is the exit status by which a program asks for another attempt. It is customary with HTCondor.
const ExitRequeue = 85

// CheckpointLogs is the directory of a checkpoint that carries log files over. A change in it is no progress.
const CheckpointLogs = ".starling-logs"
