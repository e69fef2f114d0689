package api

import (
	"context"
	"encoding/json/v2"
	"net/http"
	"os"
	"strconv"
	"time"

	"starling/accounting"
	"starling/accounting/archive"
	"starling/api/internal/web"
	"starling/api/wire"
	"starling/federation/identity"
)

// Archiver closes periods, and has their archives.
type Archiver interface {
	Archives(ctx context.Context, caller identity.Caller, period accounting.Period) ([]wire.Archive, error)
	ClosePeriod(ctx context.Context, caller identity.Caller, order wire.ClosePeriod) (wire.Archive, error)
	CancelClosing(ctx context.Context, caller identity.Caller, period accounting.Period) error
	OpenArchive(ctx context.Context, caller identity.Caller, period accounting.Period, part int, name string) (*os.File, error)
}

type archiveList struct {
	Archives []wire.Archive `json:"archives"`
}

// archives answers GET /archives: the periods that are closed, or being closed.
func (s *Server) archives(v *web.Context) error {
	if err := v.OnlyJSON(); err != nil {
		return err
	}
	q := v.Query("period")
	wanted := period(q)
	if q.Err != nil {
		return q.Err
	}
	list, err := s.Broker.Archives(v.Request().Context(), v.Caller, wanted)
	if err != nil {
		return err
	}
	return v.AnswerJSON(http.StatusOK, archiveList{list})
}

// closePeriod answers POST /archives: 202 while the node writes its archive, 200 if there was nothing to do.
func (s *Server) closePeriod(v *web.Context) error {
	if err := v.OnlyJSON(); err != nil {
		return err
	}
	var order wire.ClosePeriod
	if err := v.DecodeJSON(&order, json.RejectUnknownMembers(true)); err != nil {
		return err
	}
	answer, err := s.Broker.ClosePeriod(v.Request().Context(), v.Caller, order)
	if err != nil {
		return err
	}
	if answer.Duplicate {
		return v.AnswerJSON(http.StatusOK, answer)
	}
	return v.AnswerJSON(http.StatusAccepted, answer)
}

// cancelClosing answers DELETE /archives/{period}.
func (s *Server) cancelClosing(v *web.Context) error {
	if err := s.Broker.CancelClosing(v.Request().Context(), v.Caller, accounting.Period(v.Param("period"))); err != nil {
		return err
	}
	return v.Nothing()
}

// archiveFile answers GET /archives/{period}/{part}/{file}.
func (s *Server) archiveFile(v *web.Context) error {
	part, _ := strconv.Atoi(v.Param("part")) // there is no part 0
	file, err := s.Broker.OpenArchive(v.Request().Context(), v.Caller, accounting.Period(v.Param("period")), part, v.Param("file"))
	if err != nil {
		return err
	}
	defer file.Close()
	v.Header().Set("Content-Type", "application/vnd.apache.parquet")
	if v.Param("file") == archive.ManifestFile {
		v.Header().Set("Content-Type", "application/json")
	}
	http.ServeContent(&web.PatientWriter{Context: v}, v.Request(), "", time.Time{}, file)
	return nil
}
