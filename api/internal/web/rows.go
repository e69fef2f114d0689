package web

import (
	"encoding/json/v2"
	"fmt"
	"net/http"
	"strings"

	"starling/api/ivoa"
)

// WantsRows reports whether a client would rather have the rows of a list than whole documents.
func WantsRows(v *Context) bool {
	wanted, exactness := acceptance(strings.Join(v.Request().Header["Accept"], ","), ivoa.RowsType)
	return wanted == 1 && exactness == 3
}

// AnswerRows writes the rows of a page, and in its header where the next one is: a client can ask
// for that while it reads this one.
func AnswerRows(v *Context, rows any, next string) error {
	if next != "" {
		v.Header().Set("Link", "<"+next+`>; rel="next"`)
	}
	body, err := json.Marshal(rows, JSONOptions)
	if err != nil {
		return fmt.Errorf("encode rows: %w", err)
	}
	return v.Send(http.StatusOK, ivoa.RowsType, body)
}
