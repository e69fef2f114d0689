package api

import (
	"errors"
	"fmt"
	"net/http"

	"starling/api/internal/web"
	"starling/api/ivoa/imagename"
	"starling/api/wire"
	"starling/node/data/software"
	"starling/node/problem"
)

// mostListed is how many programs are listed at once.
const mostListed = 1000

// softwareList is what GET /software answers.
type softwareList struct {
	Software []wire.Program `json:"software"`
	// Messages say what is missing, and why.
	Messages []string `json:"messages,omitempty"`
}

// Search answers GET /software: the programs that requests can name instead of images.
func (h discoveryHandlers) Search(v *web.Context) error {
	if err := v.OnlyJSON(); err != nil {
		return err
	}
	q := v.Query("search")
	text := q.Text("search")
	if q.Err != nil {
		return q.Err
	}
	found, notes := h.Broker.Software().Search(v.Request().Context(), v.Caller, text)
	list := softwareList{Software: append([]wire.Program{}, found[:min(len(found), mostListed)]...)}
	for _, note := range notes {
		list.Messages = append(list.Messages, note.Error())
	}
	if more := len(found) - len(list.Software); more > 0 {
		list.Messages = append(list.Messages, fmt.Sprintf("%d more are not listed: search for a longer part of the name", more))
	}
	return v.AnswerJSON(http.StatusOK, list)
}

// registration is an image that a service is to list, and the service's name.
type registration struct {
	Image string `json:"image"`
	// Service is the first that takes images, unless it is named.
	Service string `json:"service,omitempty"`
}

// Register answers POST /software: a service lists an image.
func (h discoveryHandlers) Register(v *web.Context) error {
	if err := v.OnlyJSON(); err != nil {
		return err
	}
	var r registration
	if err := v.DecodeJSON(&r); err != nil {
		return err
	}
	if _, err := imagename.Parse(r.Image); err != nil {
		return web.Invalid("/image", err.Error())
	}
	service, err := h.Broker.Software().Register(v.Request().Context(), v.Caller, r.Service, r.Image)
	var refused *software.Refused
	switch {
	case err == nil:
		return v.AnswerJSON(http.StatusCreated, registration{Image: r.Image, Service: service})
	case errors.As(err, &refused), errors.Is(err, software.ErrNoRegistration), errors.Is(err, software.ErrNoService):
		return &web.Fault{Status: http.StatusConflict, Code: string(problem.CodeConflict), Detail: err.Error()}
	}
	return &web.Fault{Status: http.StatusServiceUnavailable, Code: string(problem.CodeUnavailable), Detail: err.Error()}
}
