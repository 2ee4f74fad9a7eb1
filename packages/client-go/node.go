package strongroom

import (
	"bytes"
	"cmp"
	"context"
	"net"
	"slices"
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
	"google.golang.org/protobuf/proto"
)

// A node is the connection to one gRPC listener.
type node struct {
	address  string
	settings *settings
	life     context.Context // Ends when the client is closed.
	running  atomic.Int32

	mu          sync.Mutex
	conn        *grpc.ClientConn
	certificate []byte    // The client certificate of conn.
	checked     time.Time // The last look at the certificate's file.
	batch       *batch
	closed      bool
}

func newNode(life context.Context, address string, s *settings) (n *node, err error) {
	n = &node{address: address, settings: s, life: life}
	if s.certificate != nil {
		n.certificate = s.certificate()
	}
	n.conn, err = dial(address, s)
	return n, err
}

// connection returns the connection for a new call. A connection keeps the certificate of its handshake, so a renewed
// one needs another. Running calls have a minute to end on the old one.
func (n *node) connection() *grpc.ClientConn {
	n.mu.Lock()
	defer n.mu.Unlock()
	if n.settings.certificate == nil || time.Since(n.checked) < time.Second || n.closed {
		return n.conn
	}
	n.checked = time.Now()
	certificate := n.settings.certificate()
	if bytes.Equal(certificate, n.certificate) {
		return n.conn
	}
	if conn, err := dial(n.address, n.settings); err == nil {
		old := n.conn
		grace, cancel := context.WithTimeout(n.life, time.Minute)
		context.AfterFunc(grace, func() { cancel(); old.Close() })
		n.conn, n.certificate, n.batch = conn, certificate, nil
	}
	return n.conn
}

func (n *node) close() error {
	n.mu.Lock()
	defer n.mu.Unlock()
	n.closed = true
	return n.conn.Close()
}

func dial(address string, s *settings) (*grpc.ClientConn, error) {
	transport := func() credentials.TransportCredentials { return s.transport(address) }
	return grpc.NewClient("passthrough:///"+address,
		grpc.WithTransportCredentials(patientCredentials{transport(), transport}),
		grpc.WithContextDialer(func(ctx context.Context, address string) (net.Conn, error) {
			return (&net.Dialer{Timeout: connectLimit}).DialContext(ctx, "tcp", address)
		}),
		grpc.WithNoProxy(),
		grpc.WithDefaultCallOptions(grpc.MaxCallSendMsgSize(4<<20), grpc.MaxCallRecvMsgSize(64<<20)),
		// Pings end the calls and watches of a node that hangs or has vanished.
		grpc.WithKeepaliveParams(keepalive.ClientParameters{Time: 10 * time.Second, Timeout: doubtLimit}),
		grpc.WithConnectParams(grpc.ConnectParams{
			Backoff:           grpcbackoff.Config{BaseDelay: 100 * time.Millisecond, Multiplier: 1.6, Jitter: 0.2, MaxDelay: time.Second},
			MinConnectTimeout: longestWait,
		}))
}

// invoke makes one attempt. Calls that overlap share a stream, which takes far less CPU time on both sides.
func (n *node) invoke(ctx context.Context, call *call) *Error {
	conn := n.connection()
	overlaps := n.running.Add(1) > 1
	defer n.running.Add(-1)
	if overlaps && call.batchable {
		if started, err := n.batchFor(call).invoke(ctx, call); started {
			return err
		}
	}
	var trailer metadata.MD
	var reached peer.Peer
	ctx = withHeaders(ctx, call.token, call.sender)
	if err := conn.Invoke(ctx, call.method, call.request, call.reply, grpc.Trailer(&trailer), grpc.Peer(&reached)); err != nil {
		return cmp.Or(checkEncoding(call.request), n.failure(err, trailer, reached.Addr != nil))
	}
	return nil
}

func (n *node) batchFor(call *call) *batch {
	n.mu.Lock()
	defer n.mu.Unlock()
	if n.batch == nil || n.batch.token != call.token || time.Now().After(n.batch.until) {
		n.batch = openBatch(n, call.token, call.sender)
	}
	return n.batch
}

// checkEncoding refuses a request that cannot be sent. gRPC reports that with the code of a broken connection.
func checkEncoding(request proto.Message) *Error {
	if _, err := proto.Marshal(request); err != nil {
		return invalid("a path or a name is not UTF-8")
	}
	return nil
}

// failure converts an error of gRPC. With sent, the node may have received the request.
func (n *node) failure(err error, trailer metadata.MD, sent bool) *Error {
	s := status.Convert(err)
	get := func(name string) string { return strings.Join(trailer.Get("strongroom-"+name), "") }
	if code := get("code"); code != "" {
		e := refusal(code, get("subcode"), s.Message(), get("request-id"))
		e.rejected = slices.Contains([]codes.Code{codes.InvalidArgument, codes.Unauthenticated, codes.PermissionDenied, codes.NotFound}, s.Code())
		return e
	}
	code := s.Code()
	// Node's HTTP/2 server can reset a stream that opens just as another closes at the connection's limit.
	if strings.Contains(s.Message(), "RST_STREAM") {
		code = codes.Unavailable
	}
	switch code {
	case codes.Unavailable, codes.DeadlineExceeded, codes.Canceled, codes.Unknown, codes.Internal:
		e := &Error{Code: ErrUnavailable, Message: n.address + " did not respond: " + s.Message(), uncertain: sent}
		// gRPC keeps only the text of a handshake's error.
		if strings.Contains(s.Message(), errUntrusted.Error()) {
			e.Subcode = untrusted
		}
		return e
	}
	return &Error{Code: "refused", Message: s.Message()}
}
