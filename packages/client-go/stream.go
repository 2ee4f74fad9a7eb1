package strongroom

import (
	"context"
	"io"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/metadata"
)

// A node sends a message at least every 10 s. Pings prove nothing, because a proxy answers them itself.
const silenceLimit = 20 * time.Second

// A stream continues on another node, or with another token.
type stream[T any] struct {
	c            *Client
	path         string // Names the stream in errors.
	open         func(context.Context, *grpc.ClientConn) (grpc.ServerStreamingClient[T], error)
	onDisconnect func(*Error)
}

// run returns nil when yield has returned false.
func (s stream[T]) run(ctx context.Context, yield func(*T) bool) error {
	c := s.c
	var logged causes
	for failures := 1; ; failures++ {
		n := c.members.pickPatiently(ctx)
		if n == nil {
			return ctx.Err()
		}
		held, wasOpen := c.token.current.Load(), false
		failure := s.read(withHeaders(ctx, held.value.text, c.sender), n, func(message *T) bool {
			failures, logged, wasOpen = 1, nil, true
			return yield(message)
		})
		if failure == nil {
			return nil
		}
		failure = failure.about("watch", s.path)
		s.onDisconnect(failure)
		if failure.Address = n.address; failure.failsOver() && ctx.Err() == nil {
			// A whole fleet loses its open streams at once, and the other nodes have enough to do with those.
			if wasOpen {
				c.members.leaveQuietly(n)
			} else {
				c.members.leave(n)
			}
		}
		switch err := c.recoverToken(ctx, held, failure); {
		case ctx.Err() != nil:
			return ctx.Err()
		case c.life.Err() != nil:
			return errClosed()
		case err != errNewToken && !isRetryable(err):
			return err
		case (failures >= 2*len(*c.members.usable.Load()) || failure.Subcode == untrusted) && logged.isNew(err):
			c.log.Warn("strongroom: a watch has no connection, and keeps trying", "error", err)
		}
		sleep(ctx, backoff(failures, 2*time.Second))
	}
}

// read passes on the messages of one connection, until that fails or falls silent.
func (s stream[T]) read(ctx context.Context, n *member, yield func(*T) bool) *Error {
	n.streams.Add(1)
	defer n.streams.Add(-1)
	ctx, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	silent := &Error{Code: ErrUnavailable, Message: n.address + " sends no more messages"}
	giveUp := func() { cancel(silent) }
	isAlive := func(ctx context.Context) bool { return knock(ctx, n.address) || n.awaitHealth(ctx, n.node).serves() }
	opened := whileAlive(silenceLimit, 0, longestWait, isAlive, giveUp)
	defer opened()
	silence := time.AfterFunc(longestWait, giveUp)
	defer silence.Stop()
	var trailer metadata.MD
	messages, err := s.open(ctx, n.connection())
	for err == nil {
		var message *T
		if message, err = messages.Recv(); err != nil {
			trailer = messages.Trailer()
			break
		}
		opened()
		silence.Stop() // The caller's time does not count as silence.
		if !yield(message) {
			return nil
		}
		silence.Reset(silenceLimit)
	}
	if context.Cause(ctx) == error(silent) || err == io.EOF {
		return silent
	}
	return n.failure(err, trailer, false)
}
