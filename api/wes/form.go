package wes

import (
	"encoding/json/jsontext"
	"errors"
	"io"
	"mime"
	"mime/multipart"
	"net/http"
	"net/url"
	"strconv"
	"strings"

	"starling/api/internal/web"
	"starling/api/ivoa"
	"starling/node/controller/staging"
)

// read reads a request in whichever form it comes, and keeps the files that come with it.
func (h *Handlers) read(v *web.Context, inputs *staging.Inputs) (RunRequest, []ivoa.Attachment, error) {
	kind, parameters, err := mime.ParseMediaType(v.Request().Header.Get("Content-Type"))
	f, attachments := fields{}, []ivoa.Attachment(nil)
	switch {
	case err == nil && kind == "multipart/form-data" && parameters["boundary"] != "":
		attachments, err = h.readForm(v, inputs, f, parameters["boundary"])
	case err == nil && kind == "application/x-www-form-urlencoded": // what clients send that attach nothing
		err = readEncoded(v, f)
	case err == nil && kind == "application/json":
		var body map[string]jsontext.Value
		if err = v.DecodeJSON(&body); err == nil {
			err = f.addJSON(body)
		}
	default:
		return RunRequest{}, nil, &web.Fault{Status: http.StatusUnsupportedMediaType, Code: "unsupported", Field: "Content-Type",
			Detail: "send a form (multipart/form-data), or JSON"}
	}
	if err != nil {
		return RunRequest{}, nil, err
	}
	r, err := f.request(v)
	return r, attachments, err
}

func readEncoded(v *web.Context, f fields) error {
	return v.WithBody(func(body []byte) error {
		values, err := url.ParseQuery(string(body))
		if err != nil {
			return web.Invalid("", "the form is not well encoded")
		}
		for name, texts := range values {
			for _, text := range texts {
				if err := f.add(name, text); err != nil {
					return err
				}
			}
		}
		return nil
	})
}

// readForm reads a form part by part. Files are kept as they come, so that none needs to fit
// into memory.
func (h *Handlers) readForm(v *web.Context, inputs *staging.Inputs, f fields, boundary string) (files []ivoa.Attachment, err error) {
	v.LiftWriteDeadline()
	body := v.PatientBody()
	defer body.End()
	defer func() {
		v.Service.Received(body.Bytes)
		switch {
		case body.Err != nil:
			err = web.Unreadable(body.Err)
		case errors.Is(err, io.ErrUnexpectedEOF):
			err = web.Invalid("", "the form is cut off")
		case err != nil:
			v.Discard()
		}
	}()
	parts, sent := multipart.NewReader(body, boundary), newNames()
	for room := v.Service.Bodies.Bytes; ; {
		part, err := parts.NextRawPart()
		if errors.Is(err, io.EOF) {
			return files, nil
		}
		if err != nil {
			return nil, web.Invalid("", "the form is cut off, or is none: "+err.Error())
		}
		name := strings.TrimSuffix(part.FormName(), "[]")
		if name != memberAttachment {
			text, err := io.ReadAll(io.LimitReader(part, int64(room)+1))
			if room -= len(text); room < 0 {
				return nil, &web.Fault{Status: http.StatusRequestEntityTooLarge, Code: "too-large", Field: web.Clip(name),
					Detail: "the members of the form have more than " + strconv.Itoa(v.Service.Bodies.Bytes) + " bytes; send large parameters as an attachment"}
			}
			if err == nil {
				err = f.add(name, string(text))
			}
			if err != nil {
				return nil, err
			}
			continue
		}
		at, err := sent.add(part.Header.Get("Content-Disposition"))
		if err != nil {
			return nil, err
		}
		location, err := h.keep(v, inputs, at, part)
		if err != nil {
			return nil, err
		}
		files = append(files, ivoa.Attachment{Name: at, Location: location})
	}
}
