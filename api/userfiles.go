package api

import (
	"net/http"
	"os"
	"strings"

	"starling/api/despatch"
	"starling/api/internal/web"
	"starling/api/ivoa"
	"starling/federation/identity"
	"starling/node/broker/request"
	"starling/node/broker/sessions"
	"starling/node/data/tree"
)

// roomAnswer is how much a user may send to this node.
type roomAnswer struct {
	// Location is that of every file that is sent here, followed by its SHA-256 and name.
	Location         string  `json:"location"`
	LargestBytes     int64   `json:"largestBytes"`
	SpaceBytes       int64   `json:"spaceBytes"`
	UsedBytes        int64   `json:"usedBytes"`
	RetentionSeconds float64 `json:"retentionSeconds"`
	Layers           bool    `json:"layers,omitzero"`
}

// uploadRoom answers GET /uploads.
func (s *Server) uploadRoom(v *web.Context) error {
	if err := v.OnlyJSON(); err != nil {
		return err
	}
	r, err := s.Broker.RoomFor(v.Caller)
	if err != nil {
		return err
	}
	return v.AnswerJSON(http.StatusOK, roomAnswer{
		Location:     ivoa.SchemeSent + "://" + string(r.Node) + "/uploads/",
		LargestBytes: r.Largest, SpaceBytes: r.Space, UsedBytes: r.Used, RetentionSeconds: r.Retention.Seconds(), Layers: r.Layers,
	})
}

// receiveUpload answers PUT /uploads/{sha256}: it takes a piece of a file, and says how much
// of it is there.
func (s *Server) receiveUpload(v *web.Context) error {
	if err := v.OnlyJSON(); err != nil {
		return err
	}
	q := v.Query("offset", "bytes", "sample", "from")
	piece := despatch.Piece{SHA256: v.Param("sha256"), Offset: q.Whole("offset"), Bytes: q.Whole("bytes")}
	sample, from := q.Text("sample"), q.Text("from")
	if sample != "" && !tree.IsChecksum(sample) {
		q.Wrong("sample", "want the SHA-256 of the file's first and last 64 KiB, as 64 hexadecimal digits in lower case")
	}
	if from != "" && (!tree.IsChecksum(from) || sample != "" || v.Request().ContentLength != 0) {
		q.Wrong("from", "want the name under which the file was sent, and neither a sample nor a body")
	}
	if q.Err != nil {
		return q.Err
	}
	if q.Text("bytes") == "" {
		piece.Bytes = max(v.Request().ContentLength, 0)
	}
	v.LiftWriteDeadline()
	body := v.PatientBody()
	var received any
	var err error
	switch {
	case from != "":
		received, err = s.Broker.NameUpload(v.Caller, from, piece)
	case sample != "":
		received, err = s.Broker.SendUnhashed(v.Caller, piece, sample, body)
	default:
		received, err = s.Broker.Send(v.Caller, piece, body)
	}
	s.Received(body.Bytes)
	if body.Err != nil {
		return web.Unreadable(body.Err)
	}
	if err != nil || int64(body.Bytes) < v.Request().ContentLength { // another upload may have completed the file
		v.Discard()
	}
	if err != nil {
		return err
	}
	return v.AnswerJSON(http.StatusOK, received)
}

// readUpload answers GET /uploads/{sha256}.
func (s *Server) readUpload(v *web.Context) error {
	sum := v.Param("sha256")
	file, err := s.Broker.Sent(v.Caller, sum)
	if err != nil {
		return err
	}
	return serveSent(v, file, sum)
}

// deletedAnswer is what DELETE /uploads has done.
type deletedAnswer struct {
	DeletedFiles int   `json:"deletedFiles"`
	DeletedBytes int64 `json:"deletedBytes"`
	KeptFiles    int   `json:"keptFiles"`
	KeptBytes    int64 `json:"keptBytes"`
}

// deleteUploads answers DELETE /uploads.
func (s *Server) deleteUploads(v *web.Context) error {
	if err := v.OnlyJSON(); err != nil {
		return err
	}
	if err := v.Query().Err; err != nil { // a parameter may have been meant to narrow it
		return err
	}
	v.LiftWriteDeadline()
	r, err := s.Broker.DeleteUploads(v.Request().Context(), v.Caller)
	if err != nil {
		return err
	}
	return v.AnswerJSON(http.StatusOK, deletedAnswer{r.Removed.Files, r.Removed.Bytes, r.Kept.Files, r.Kept.Bytes})
}

// deleteUpload answers DELETE /uploads/{sha256}.
func (s *Server) deleteUpload(v *web.Context) error {
	if err := s.Broker.DeleteUpload(v.Request().Context(), v.Caller, v.Param("sha256")); err != nil {
		return err
	}
	return v.NoContent(http.StatusNoContent)
}

// staged answers GET /history/{ref}/data/{action}/…: an executor fetches what the user
// has sent for a session.
func (s *Server) staged(v *web.Context) error {
	ref, err := v.Uuid("ref")
	if err != nil {
		return err
	}
	action, rest, _ := strings.Cut(v.Param("*"), "/")
	if action == request.ListingAction {
		return s.listing(v, ref, rest)
	}
	file, err := s.Broker.Staged(v.Request().Context(), v.Caller, ref, action)
	if err != nil {
		return err
	}
	defer file.Close()
	if file.Version != "" {
		v.Header().Set("ETag", `"`+file.Version+`"`)
	}
	serve(v, file, sessions.File{File: despatch.File{SHA256: file.SHA256}}, "application/octet-stream")
	return nil
}

// listing answers GET /history/{ref}/data/listing/{file}: an executor reads which files to fetch.
func (s *Server) listing(v *web.Context, ref identity.UUID, first string) error {
	page, err := s.Broker.Listing(v.Request().Context(), v.Caller, ref, first)
	if err != nil {
		return err
	}
	for i := range page.Files {
		absoluteStage(v, &page.Files[i])
	}
	if page.Next != "" {
		page.Next = v.Absolute(page.Next)
	}
	if v.IsPrivate() {
		page.ShowTokens()
	}
	return v.AnswerJSON(http.StatusOK, page)
}

// absoluteStage makes URLs of the paths at this node.
func absoluteStage(v *web.Context, s *despatch.Stage) {
	if s.Here {
		s.Location = v.Absolute(s.Location)
	}
	if s.Listing != "" {
		s.Listing = v.Absolute(s.Listing)
	}
}

func serveSent(v *web.Context, file *os.File, sum string) error {
	defer file.Close()
	serve(v, file, sessions.File{File: despatch.File{SHA256: sum}}, "application/octet-stream")
	return nil
}
