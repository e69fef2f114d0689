package client

import (
	"time"
)

// Known is what a node knows of something of another node's that can't be reached.
type Known struct {
	Node       string         `json:"node"`
	Attempts   []KnownAttempt `json:"attempts"`
	AgeSeconds float64        `json:"ageSeconds"`
}

// KnownAttempt is one that is on record.
type KnownAttempt struct {
	HistoryRef string    `json:"historyRef"`
	Attempt    int       `json:"attempt"`
	Phase      string    `json:"phase"`
	Executor   string    `json:"executor"`
	Opened     time.Time `json:"opened"`
	Started    time.Time `json:"started"`
	Ended      time.Time `json:"ended"`
}
