package consensus

import (
	"context"
	"net"
	"testing"
	"testing/synctest"
	"time"

	"github.com/hashicorp/raft"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"starling/consensus/consensustest"
)

// direct is a stream as raft wants it, without the node's own greetings.
type direct struct{ *consensustest.Stream }

func (p direct) Dial(address raft.ServerAddress, timeout time.Duration) (net.Conn, error) {
	return p.Stream.Dial(string(address), "", timeout)
}

// A follower whose disk is full says no while more is on its way to it. Raft reads no
// answer after that, but may send on: it must learn that this leads nowhere, not wait.
func TestNobodyWaitsToSendMoreToAFollowerThatRefused(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		network := consensustest.NewNetwork(1)
		closing, end := context.WithCancel(t.Context())
		transport := func(name string) *patientTransport {
			stream, err := network.Listen(name)
			require.NoError(t, err)
			inner := raft.NewNetworkTransportWithConfig(&raft.NetworkTransportConfig{
				Stream: direct{stream}, MaxPool: 1, Timeout: time.Minute, MaxRPCsInFlight: 2,
			})
			return &patientTransport{NetworkTransport: inner, Closing: closing}
		}
		leader, follower := transport("leader"), transport("follower")
		defer func() {
			end()
			require.NoError(t, leader.Close())
			require.NoError(t, follower.Close())
		}()
		go func() {
			for {
				select {
				case call := <-follower.Consumer():
					call.Respond(&raft.AppendEntriesResponse{Success: false}, nil)
				case <-closing.Done():
					return
				}
			}
		}()
		pipeline, err := leader.AppendEntriesPipeline("follower", "follower")
		require.NoError(t, err)
		defer pipeline.Close()
		send := func() error {
			_, err := pipeline.AppendEntries(&raft.AppendEntriesRequest{}, new(raft.AppendEntriesResponse))
			return err
		}
		require.NoError(t, send())
		assert.False(t, (<-pipeline.Consumer()).Response().Success)
		for range 4 {
			err = send()
		}
		assert.Error(t, err)
	})
}
