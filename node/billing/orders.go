package billing

import (
	"errors"

	"starling/accounting"
	"starling/node/problem"
)

// RefusedByRecord says what the record refuses in the API's terms.
func RefusedByRecord(err error) error {
	for kind, code := range map[error]problem.Code{
		accounting.ErrNotFound: problem.CodeNotFound, accounting.ErrInvalid: problem.CodeInvalid, accounting.ErrOverflow: problem.CodeInvalid,
		accounting.ErrConflict: problem.CodeConflict, accounting.ErrFunds: problem.CodeFunds, accounting.ErrForbidden: problem.CodeForbidden,
	} {
		if errors.Is(err, kind) {
			return &problem.Problem{Code: code, Detail: err.Error()}
		}
	}
	return err
}
