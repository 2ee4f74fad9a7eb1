package strongroom

import (
	"context"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"google.golang.org/grpc"
	grpcbackoff "google.golang.org/grpc/backoff"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/credentials"
	"google.golang.org/grpc/keepalive"
	"google.golang.org/grpc/metadata"
	"google.golang.org/grpc/peer"
	"google.golang.org/grpc/status"
)

// A node is the connection to one gRPC listener.
type node struct {
	address string
	conn    *grpc.ClientConn
	running atomic.Int32

	mu    sync.Mutex
	batch *batch
}

func dial(address string, transport credentials.TransportCredentials) (*node, error) {
	conn, err := grpc.NewClient("passthrough:///"+address,
		grpc.WithTransportCredentials(transport),
		grpc.WithNoProxy(),
		grpc.WithDefaultCallOptions(grpc.MaxCallSendMsgSize(4<<20), grpc.MaxCallRecvMsgSize(64<<20)),
		// Pings end the calls and watches of a node that hangs or has vanished.
		grpc.WithKeepaliveParams(keepalive.ClientParameters{Time: 10 * time.Second, Timeout: 5 * time.Second}),
		grpc.WithConnectParams(grpc.ConnectParams{
			Backoff:           grpcbackoff.Config{BaseDelay: 100 * time.Millisecond, Multiplier: 1.6, Jitter: 0.2, MaxDelay: time.Second},
			MinConnectTimeout: 5 * time.Second,
		}))
	return &node{address: address, conn: conn}, err
}

// invoke makes one attempt. Calls that overlap share a stream, which takes far less CPU time on both sides.
func (n *node) invoke(ctx context.Context, call *call) *Error {
	overlaps := n.running.Add(1) > 1
	defer n.running.Add(-1)
	if overlaps && call.batchable {
		if started, err := n.batchFor(call).invoke(ctx, call); started {
			return err
		}
	}
	var trailer metadata.MD
	var reached peer.Peer
	ctx = withHeaders(ctx, call.token, call.namespace)
	if err := n.conn.Invoke(ctx, call.method, call.request, call.reply, grpc.Trailer(&trailer), grpc.Peer(&reached)); err != nil {
		return n.failure(err, trailer, reached.Addr != nil)
	}
	return nil
}

func (n *node) batchFor(call *call) *batch {
	n.mu.Lock()
	defer n.mu.Unlock()
	if n.batch == nil || n.batch.token != call.token || time.Now().After(n.batch.until) {
		n.batch = openBatch(n, call.token, call.namespace)
	}
	return n.batch
}

// failure converts an error of gRPC. With sent, the node may have received the request.
func (n *node) failure(err error, trailer metadata.MD, sent bool) *Error {
	s := status.Convert(err)
	get := func(name string) string { return strings.Join(trailer.Get("strongroom-"+name), "") }
	if code := get("code"); code != "" {
		return refusal(code, get("subcode"), s.Message(), get("request-id"))
	}
	switch s.Code() {
	case codes.Unavailable, codes.DeadlineExceeded, codes.Canceled, codes.Unknown, codes.Internal:
		if !strings.Contains(s.Message(), "error while marshaling") {
			return &Error{Code: ErrUnavailable, Message: n.address + " did not respond: " + s.Message(), uncertain: sent}
		}
		return invalid("a path or a name is not UTF-8")
	}
	return &Error{Code: "refused", Message: s.Message()}
}
