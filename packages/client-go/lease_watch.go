package strongroom

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"path"
	"strings"
	"sync"
	"time"

	"google.golang.org/grpc"

	"strongroom/internal/pb"
)

// A leaseWatch learns from sys/leases/watch when a kept lease ends early. All leases of a client share one stream.
type leaseWatch struct {
	c *Client

	mu   sync.Mutex
	held map[string]*heldLease // By the last segment of the ID. The part before it changes when the mount moves.
	stop context.CancelFunc    // Nil while no lease is held.
}

type heldLease struct {
	id      string
	ended   chan struct{}
	checked bool // A look-up runs, or needs no repetition.
}

// follow returns a channel that is closed if the lease is revoked or its token ends, before the context ends.
func (w *leaseWatch) follow(ctx context.Context, id string) <-chan struct{} {
	lease := &heldLease{id: id, ended: make(chan struct{})}
	w.mu.Lock()
	defer w.mu.Unlock()
	if w.held[path.Base(id)] = lease; w.stop == nil {
		var running context.Context
		running, w.stop = context.WithCancel(w.c.life)
		go w.run(running)
	}
	context.AfterFunc(ctx, func() {
		w.mu.Lock()
		defer w.mu.Unlock()
		if delete(w.held, path.Base(id)); len(w.held) == 0 && w.stop != nil {
			w.stop()
			w.stop = nil
		}
	})
	return lease.ended
}

func (w *leaseWatch) run(ctx context.Context) {
	for ctx.Err() == nil {
		replaced := w.c.token.changed.next()
		term, end := context.WithCancel(ctx)
		go func() {
			select {
			case <-replaced:
				end()
			case <-term.Done():
			}
		}()
		switch token := w.c.token.get(); {
		case strings.HasPrefix(token.text, "hvb."): // A batch token has no stream.
			for w.check(nil, true); sleep(term, 3*time.Second); {
				w.check(nil, true)
			}
		case token.limited || w.stream(term) == "invalid_request":
			// Each attempt would spend a use of a limited token. Renewals still notice the end of a lease.
			<-term.Done()
		default:
			sleep(term, 30*time.Second)
		}
		end()
	}
}

// stream returns the code of its last failure.
func (w *leaseWatch) stream(ctx context.Context) Code {
	var live map[string]bool
	var rest []byte
	failure := &Error{}
	open := func(ctx context.Context, conn *grpc.ClientConn) (grpc.ServerStreamingClient[pb.DownloadResponse], error) {
		live, rest = map[string]bool{}, nil
		w.each(func(_ string, lease *heldLease) { lease.checked = false })
		return pb.NewLogicalServiceClient(conn).Download(ctx, &pb.DownloadRequest{Path: "sys/leases/watch"})
	}
	s := stream[pb.DownloadResponse]{w.c, "sys/leases/watch", open, func(e *Error) { failure = e }}
	s.run(ctx, func(response *pb.DownloadResponse) bool {
		lines := bytes.Split(append(rest, response.Chunk...), []byte("\n"))
		for _, line := range lines[:len(lines)-1] {
			var notice struct {
				Type string
				ID   string `json:"lease_id"`
			}
			json.Unmarshal(line, &notice)
			switch key := path.Base(notice.ID); notice.Type {
			case "live":
				live[key] = true
			case "ended":
				delete(live, key)
				w.end(key)
			case "bookmark": // A lease can end while there is no connection, or before the node has listed it.
				w.check(live, false)
			}
		}
		rest = lines[len(lines)-1]
		return true
	})
	if isInvalidToken(failure) && ctx.Err() == nil {
		w.each(func(key string, _ *heldLease) { go w.end(key) })
	}
	return failure.Code
}

// check looks up the leases that are not live. With again, the next check repeats a look-up that finds its lease.
func (w *leaseWatch) check(live map[string]bool, again bool) {
	w.each(func(key string, lease *heldLease) {
		if lease.checked || live[key] {
			return
		}
		lease.checked = true
		go func() {
			found, err := w.c.LookupLease(w.c.life, lease.id)
			if hasEnded(found, err) || isInvalidToken(err) {
				w.end(key)
			}
			w.mu.Lock()
			defer w.mu.Unlock()
			lease.checked = !(again && err == nil || isRetryable(err))
		}()
	})
}

func (w *leaseWatch) each(visit func(key string, lease *heldLease)) {
	w.mu.Lock()
	defer w.mu.Unlock()
	for key, lease := range w.held {
		visit(key, lease)
	}
}

func (w *leaseWatch) end(key string) {
	w.mu.Lock()
	defer w.mu.Unlock()
	if lease := w.held[key]; lease != nil {
		delete(w.held, key)
		close(lease.ended)
	}
}

// hasEnded takes the result of a look-up. A lease has the TTL 0 while it is being revoked.
func hasEnded(lease Lease, err error) bool {
	return err == nil && lease.TTL == 0 || errors.Is(err, Code("invalid_request"))
}
