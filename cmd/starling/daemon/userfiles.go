package daemon

import (
	"path/filepath"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"starling/node/config"
	"starling/node/data/blob"
)

// uploadBusyTimeout is how long an upload waits for another of the same file, before its client is told to try again.
// Clients may wait only 30 s for an answer.
const uploadBusyTimeout = 10 * time.Second

// openUserFiles opens the store of the files that users send; nil where none are taken.
func openUserFiles(c config.Config, disk Disk, metrics prometheus.Registerer) (*blob.Store, error) {
	if c.UserFiles.Space == 0 {
		return nil, nil
	}
	s, err := blob.Open(blob.Options{
		Dir: filepath.Join(c.Data, userFilesDir), Space: int64(c.UserFiles.Space), Reserve: config.DiskReserve(c.Data),
		Free: disk.freeIn(c.Data), BusyTimeout: uploadBusyTimeout,
	})
	if err != nil {
		return nil, err
	}
	metrics.MustRegister(prometheus.NewGaugeFunc(prometheus.GaugeOpts{
		Name: "starling_user_files_bytes", Help: "Bytes of the files that users have sent for their sessions.",
	}, func() float64 { return float64(s.Used()) }))
	return s, nil
}
