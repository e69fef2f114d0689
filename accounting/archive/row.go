package archive

import (
	"starling/accounting"
)

// A row is one attempt in the Parquet file. Its columns belong to the manifest's format: to change them is to begin another.
// A zero in an optional column is written as null.
type row struct {
	Ref       string `parquet:"ref"`
	Session   string `parquet:"session"`
	Name      string `parquet:"name"`
	Attempt   int64  `parquet:"attempt"`
	Phase     string `parquet:"phase,dict"`
	Site      string `parquet:"site,dict"`
	Executor  string `parquet:"executor,dict"`
	Period    string `parquet:"period,dict"`
	User      string `parquet:"user,dict"`
	Proposal  string `parquet:"proposal,dict"`
	Programme string `parquet:"programme,dict"`
	TAG       string `parquet:"tag,dict"`

	Opened  int64 `parquet:"opened,timestamp(millisecond)"`
	Started int64 `parquet:"started,optional,timestamp(millisecond)"`
	Ended   int64 `parquet:"ended,timestamp(millisecond)"`

	CoreSeconds       int64  `parquet:"core_seconds,decimal(6:18)"`
	GPUSeconds        int64  `parquet:"gpu_seconds,decimal(6:18)"`
	MemoryGiBSeconds  int64  `parquet:"memory_gib_seconds,decimal(6:18)"`
	StorageGiBSeconds int64  `parquet:"storage_gib_seconds,decimal(6:18)"`
	Charged           int64  `parquet:"charged,decimal(6:18)"`
	Currency          string `parquet:"currency,dict"`

	// Record is the whole accounting.ArchivedAttempt, as JSON.
	Record string `parquet:"record"`
}

func rowOf(a *accounting.ArchivedAttempt, record string) row {
	o := a.Owners
	r := row{
		Ref: string(a.HistoryRef), Session: string(a.Session), Name: a.Name, Attempt: int64(a.Attempt), Phase: string(a.Phase),
		Site: string(a.Node), Executor: a.ExecutorName, Period: string(a.Period),
		User: string(o.User.ID), Proposal: string(o.Proposal.ID), Programme: string(o.Programme.ID), TAG: string(o.TAG.ID),
		Opened: int64(a.Opened), Started: int64(a.Started), Ended: int64(a.Ended), Record: record,
	}
	for _, q := range a.Used() {
		switch q.Name {
		case accounting.CoreSeconds:
			r.CoreSeconds += int64(q.Amount)
		case accounting.GPUSeconds:
			r.GPUSeconds += int64(q.Amount)
		case accounting.MemoryGiBSeconds:
			r.MemoryGiBSeconds += int64(q.Amount)
		case accounting.StorageGiBSeconds:
			r.StorageGiBSeconds += int64(q.Amount)
		}
	}
	for _, q := range a.Billed() {
		if q.Name == accounting.Monetary && (r.Currency == "" || r.Currency == string(q.Unit)) {
			r.Charged, r.Currency = r.Charged+int64(q.Amount), string(q.Unit)
		}
	}
	return r
}
