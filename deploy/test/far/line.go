package far

import (
	"fmt"
	"math/rand/v2"
	"net/netip"
	"os"
	"os/exec"
	"strings"
	"sync"
	"time"
)

// Distance is what lies between two programs.
type Distance struct {
	RoundTrip time.Duration
	Loss      float64 // the share of packets that are dropped
}

// Where an IPv4 header has its addresses, and where they end.
const sourceAt, destinationAt, headerBytes = 12, 16, 20

// packet is one of IPv4.
type packet []byte

func (p packet) destination() netip.Addr { return netip.AddrFrom4([4]byte(p[destinationAt:])) }

// line delays the packets of devices.
type line struct {
	Distance
	underWay         chan delayed
	readers, carrier sync.WaitGroup
}

type delayed struct {
	packet
	due time.Time
}

// maxUnderWay is far more than the windows of TCP allow. A fuller line drops packets, as a router does.
const maxUnderWay = 1 << 17

func newLine(d Distance, deliver func(packet)) *line {
	l := &line{Distance: d, underWay: make(chan delayed, maxUnderWay)}
	l.carrier.Go(func() {
		for p := range l.underWay {
			time.Sleep(time.Until(p.due))
			deliver(p.packet)
		}
	})
	return l
}

// readFrom takes a device's packets until it is closed or removed.
func (l *line) readFrom(device *os.File) {
	l.readers.Go(func() {
		for buffer := make([]byte, 1<<16); ; {
			n, err := device.Read(buffer)
			if err != nil {
				return
			}
			if n < headerBytes || buffer[0]>>4 != 4 || rand.Float64() < l.Loss {
				continue
			}
			select {
			case l.underWay <- delayed{append(packet(nil), buffer[:n]...), time.Now().Add(l.RoundTrip / 2)}:
			default:
			}
		}
	})
}

// wait returns when the last packet is delivered. All devices must be closed first.
func (l *line) wait() {
	l.readers.Wait()
	close(l.underWay)
	l.carrier.Wait()
}

// ip runs commands of iproute2 in the network of a process.
func ip(pid int, commands ...string) error {
	batch := exec.Command("nsenter", "--net", "--target", fmt.Sprint(pid), "--", "ip", "-batch", "-")
	batch.Stdin = strings.NewReader(strings.Join(commands, "\n") + "\n")
	if said, err := batch.CombinedOutput(); err != nil {
		return fmt.Errorf("ip %s: %w: %s", strings.Join(commands, "; "), err, said)
	}
	return nil
}
