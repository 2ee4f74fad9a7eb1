package strongroom

import (
	"context"
	"io"
	"math"
	"runtime"
	"sync"
	"time"

	"google.golang.org/protobuf/proto"

	"strongroom/internal/pb"
)

const (
	// A stream takes calls for this time, so that a server or proxy can close the connection without breaking it.
	batchLifetime = 10 * time.Second
	// Half of the server's limit, because it counts a result for a moment after the client has received it.
	batchCalls = 256
	// A message is sent once it has this size, and a longer request is sent alone. The server accepts 64 KiB.
	batchBytes = 16 << 10
)

// A batch is one stream of BatchService. It takes no call until the server has responded on it, so a proxy that
// cannot run it loses none.
type batch struct {
	node  *node
	token string
	until time.Time
	queue chan *pb.BatchedCall // Has room for all pending calls.

	mu      sync.Mutex
	open    bool
	lastID  uint32
	pending map[uint32]chan *pb.BatchedResult // A call stays here until the server has answered it.
	waiting int                               // The number of callers that wait for a result.
	err     error                             // The end of the stream.
}

func openBatch(n *node, token string, from sender) *batch {
	b := &batch{
		node:    n,
		token:   token,
		until:   time.Now().Add(batchLifetime),
		queue:   make(chan *pb.BatchedCall, batchCalls),
		pending: map[uint32]chan *pb.BatchedResult{},
	}
	go func() {
		err := b.run(withHeaders(context.Background(), token, from))
		b.mu.Lock()
		defer b.mu.Unlock()
		b.open, b.err = false, err
		for _, result := range b.pending {
			close(result)
		}
	}()
	return b
}

// invoke reports whether the node may have started the call. If not, the caller sends it alone.
func (b *batch) invoke(ctx context.Context, call *call) (started bool, _ *Error) {
	if proto.Size(call.request) > batchBytes {
		return false, nil
	}
	request, err := proto.Marshal(call.request)
	deadline, _ := ctx.Deadline()
	timeout := uint32(min(max(1, time.Until(deadline).Milliseconds()), math.MaxInt32))
	done := make(chan *pb.BatchedResult, 1)

	b.mu.Lock()
	if err != nil || !b.open || len(b.pending) == batchCalls {
		b.mu.Unlock()
		return false, nil
	}
	b.lastID++
	b.waiting++
	b.pending[b.lastID] = done
	b.queue <- &pb.BatchedCall{Id: b.lastID, Method: call.method[1:], Request: request, TimeoutMs: timeout}
	b.mu.Unlock()
	defer func() {
		b.mu.Lock()
		defer b.mu.Unlock()
		b.waiting--
	}()

	select {
	case <-ctx.Done():
		err = ctx.Err()
	case result, ok := <-done:
		if e := result.GetError(); e != nil {
			return true, refusal(e.Code, e.Subcode, e.Message, result.RequestId)
		} else if ok {
			err = proto.Unmarshal(result.Response, call.reply)
		} else if err = b.err; err == io.EOF {
			return false, nil
		}
	}
	if err != nil {
		return true, &Error{Code: ErrUnavailable, Message: b.node.address + " did not respond: " + err.Error(), uncertain: true}
	}
	return true, nil
}

func (b *batch) run(ctx context.Context) error {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	stream, err := pb.NewBatchServiceClient(b.node.connection()).Run(ctx)
	if err != nil {
		return err
	}
	go b.send(ctx, stream, cancel)
	for first := true; ; first = false {
		response, err := stream.Recv()
		if err != nil {
			return err
		}
		b.mu.Lock()
		b.open = (first || b.open) && !response.Closing
		for _, result := range response.Results {
			if done, ok := b.pending[result.Id]; ok {
				delete(b.pending, result.Id)
				done <- result
			}
		}
		b.mu.Unlock()
	}
}

// send puts the calls that are ready into one message. After the stream's lifetime, it ends the stream once no caller
// waits.
func (b *batch) send(ctx context.Context, stream pb.BatchService_RunClient, cancel func()) {
	expiry := time.NewTimer(batchLifetime)
	defer expiry.Stop()
	for {
		select {
		case call := <-b.queue:
			runtime.Gosched() // The callers that the last response woke add their next calls.
			calls := []*pb.BatchedCall{call}
			for size := proto.Size(call); size < batchBytes && len(b.queue) > 0; size += proto.Size(call) {
				call = <-b.queue
				calls = append(calls, call)
			}
			stream.Send(&pb.RunRequest{Calls: calls}) // Recv returns the error.
		case <-expiry.C:
			b.mu.Lock()
			b.open = false
			idle, answered := b.waiting == 0, len(b.pending) == 0
			b.mu.Unlock()
			if !idle {
				expiry.Reset(time.Second)
				continue
			}
			if answered {
				stream.CloseSend()
				sleep(ctx, time.Second)
			}
			cancel()
		case <-ctx.Done():
			return
		}
	}
}
