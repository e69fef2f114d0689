package ivoa

// Usage is our own: what the program of a session has really used in its last attempt, so far. Of a
// session on several machines it describes the first.
type Usage struct {
	// Seconds is how long the program had run at the last measurement.
	Seconds float64 `json:"seconds"`
	// CPUSeconds is the CPU time of all its processes until then; absent if it wasn't measured.
	CPUSeconds *float64 `json:"cpuSeconds,omitempty"`
	// PeakMemoryBytes is the most that they had together; absent if it wasn't measured.
	PeakMemoryBytes *int64 `json:"peakMemoryBytes,omitempty"`
}

// SessionUsage is our own: what a session has booked, and what it has used over time.
type SessionUsage struct {
	Phase   SessionPhase `json:"phase"`
	Started Time         `json:"started,omitzero"`
	Booked  Booked       `json:"booked"`
	Usage   *Usage       `json:"usage,omitempty"`
	// Reason says, for people, why there is no Usage.
	Reason  string        `json:"reason,omitempty"`
	Samples []UsageSample `json:"samples"`
}

// Booked is the size of each machine of a session.
type Booked struct {
	Cores       int64 `json:"cores"`
	MemoryBytes int64 `json:"memoryBytes"`
	Machines    int   `json:"machines"`
}

// UsageSample describes the interval since the sample before it.
type UsageSample struct {
	Seconds     float64 `json:"seconds"`     // since the program started
	Cores       float64 `json:"cores"`       // how many were busy, on average
	MemoryBytes int64   `json:"memoryBytes"` // the most
}
