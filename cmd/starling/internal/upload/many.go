package upload

import (
	"cmp"
	"context"
	"fmt"
	"io"
	"sync"

	"golang.org/x/sync/singleflight"

	"starling/api/client"
	"starling/cmd/starling/internal/display"
)

// maxInFlight is how many bytes the parcels may have that are sent at a time: enough to fill a far link, and little
// enough for each to keep moving on a slow one.
const maxInFlight = 16 << 20

// sendMany sends uploads in batches, and sets their locations.
func (s *Sender) sendMany(ctx context.Context, c *client.Client, uploads []upload) error {
	silent := display.NewProgress(io.Discard, false, 0)
	s.Line = cmp.Or(s.Line, silent)
	defer s.Line.Clear()
	var contents singleflight.Group
	for done := 0; done < len(uploads); {
		batch, line := nextBatch(uploads[done:]), s.Line
		if len(batch) > 1 {
			line = silent
			s.Line.Show(fmt.Sprintf("sending: %d of %d files", done, len(uploads)))
		}
		errs := make([]error, len(batch))
		var sending sync.WaitGroup
		for i := range batch {
			sending.Go(func() { batch[i].location, errs[i] = s.send(ctx, c, batch[i].Parcel, line, &contents) })
		}
		sending.Wait()
		if err := cmp.Or(errs...); err != nil {
			return err
		}
		done += len(batch)
	}
	return nil
}

// nextBatch returns the first uploads that can be sent at a time. A large one goes alone.
func nextBatch(uploads []upload) []upload {
	n, bytes := 1, uploads[0].Bytes
	for ; n < min(len(uploads), client.CallsAtOnce) && bytes+uploads[n].Bytes <= maxInFlight; n++ {
		bytes += uploads[n].Bytes
	}
	return uploads[:n]
}
