package api

import (
	"io"
	"net/http"
	"strings"

	"starling/api/despatch"
	"starling/api/internal/web"
)

// receiveFile answers PUT /history/{ref}/files/{name}: it takes a piece of a file,
// and says how much of the file is there; and PUT /history/{ref}/files, which takes an
// archive of many. The body goes to disk as it comes.
func (s *Server) receiveFile(v *web.Context) error {
	if err := v.OnlyJSON(); err != nil {
		return err
	}
	ref, err := v.Uuid("ref")
	if err != nil {
		return err
	}
	piece, fence, err := piece(v)
	if err != nil {
		return err
	}
	receive := s.Broker.Receive
	if piece.Role == despatch.RoleCheckpoint {
		receive = s.Broker.SaveCheckpoint
	}
	received, err := web.ReceiveBody(v, func(body io.Reader) (despatch.Received, error) {
		return receive(v.Request().Context(), v.Caller, ref, fence, piece, body)
	})
	if err != nil {
		return err
	}
	return v.AnswerJSON(http.StatusOK, received)
}

// piece reads which part of which file is sent.
func piece(v *web.Context) (despatch.Piece, uint64, error) {
	if strings.HasSuffix(v.Path(), "/files") { // of the route
		q := v.Query("fence")
		fence := q.Whole("fence")
		return despatch.Piece{Archive: true}, uint64(fence), q.Err
	}
	name, err := fileName(v)
	if err != nil {
		return despatch.Piece{}, 0, err
	}
	q := v.Query("fence", "role", "offset", "bytes", "sha256")
	piece := despatch.Piece{Name: name, Role: q.Text("role"), Offset: q.Whole("offset"), Bytes: q.Whole("bytes"), SHA256: q.Text("sha256")}
	if piece.Role == "" {
		piece.Role = despatch.RoleOutput
	}
	fence := q.Whole("fence")
	return piece, uint64(fence), q.Err
}
