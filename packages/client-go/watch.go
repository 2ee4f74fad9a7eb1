package strongroom

import (
	"context"
	"iter"
	"log/slog"
	"time"

	"google.golang.org/grpc"

	"strongroom/internal/pb"
)

// An EventType tells what an [Event] means for a read of the secret.
type EventType string

// The types of events.
const (
	EventPut      EventType = "put"      // A read returns a new value.
	EventDelete   EventType = "delete"   // A read no longer returns a value.
	EventMetadata EventType = "metadata" // Only settings or older versions have changed.
	EventBookmark EventType = "bookmark" // All changes up to the revision were delivered.
	EventResync   EventType = "resync"   // Changes may be missing, so read the secrets again.
)

// An Event is one message of a watch.
type Event struct {
	Type     EventType // What the event means for a read.
	Revision string    // The position in the stream, for [After].
	Path     string    // The secret's path below the mount.
	Version  uint64    // The secret's current version after the change.
	Data     Data      // Empty without Values, and if the version can no longer be read.
}

// LogValue implements [slog.LogValuer].
func (e Event) LogValue() slog.Value { return printed(e) }

// A WatchOption changes a watch.
type WatchOption func(*watch)

// After continues a watch after the revision of an earlier event, even from another process.
func After(revision string) WatchOption { return func(w *watch) { w.after = revision } }

// Values adds the data to events of the type [EventPut]. Each value counts as a read.
func Values() WatchOption { return func(w *watch) { w.values = true } }

// Watch yields the changes of a secret and of those below it, each once and in order. The first event is a bookmark or
// a resync: read the secrets after it. The watch continues on other nodes and with new tokens. An error is its last
// element, and means that the cluster refused it, the context ended, or the client was closed.
func (kv *KV) Watch(ctx context.Context, path string, options ...WatchOption) iter.Seq2[Event, error] {
	w := watch{c: kv.c, mount: kv.mount, path: path, onDisconnect: func(*Error) {}}
	for _, option := range options {
		option(&w)
	}
	return func(yield func(Event, error) bool) {
		if err := w.run(ctx, func(e Event) bool { return yield(e, nil) }); err != nil {
			yield(Event{}, err)
		}
	}
}

type watch struct {
	c                  *Client
	mount, path, after string
	values             bool
	onDisconnect       func(*Error)
}

// run returns nil when yield has returned false.
func (w watch) run(ctx context.Context, yield func(Event) bool) error {
	request := func() *pb.WatchRequest {
		return &pb.WatchRequest{Mount: w.mount, Path: w.path, After: w.after, Values: w.values}
	}
	if err := checkEncoding(request()); err != nil {
		return err
	}
	open := func(ctx context.Context, conn *grpc.ClientConn) (grpc.ServerStreamingClient[pb.WatchResponse], error) {
		return pb.NewWatchServiceClient(conn).Watch(ctx, request())
	}
	watched := methodRoute(pb.WatchService_Watch_FullMethodName).pathOf(request())
	return stream[pb.WatchResponse]{w.c, watched, open, w.onDisconnect}.run(ctx, func(response *pb.WatchResponse) bool {
		w.after = response.Revision
		event := eventOf(response)
		if path := w.mount + "/data/" + event.Path; w.values && event.Type == EventDelete {
			w.c.reporter.release(path)
		} else if len(response.GetChange().GetData()) > 0 && event.Version > 0 {
			w.c.reporter.hold(report{Path: path, Version: event.Version})
		}
		return yield(event)
	})
}

// follow runs a watch for the library itself until the context ends, and pauses after each refusal.
func (w watch) follow(ctx context.Context, handle func(Event)) {
	var logged causes
	for {
		err := w.run(ctx, func(e Event) bool { logged = nil; handle(e); return true })
		if ctx.Err() == nil && logged.isNew(err) {
			w.c.log.Warn("strongroom: a watch was refused", "mount", w.mount, "error", err)
		}
		if !sleep(ctx, 30*time.Second) {
			return
		}
	}
}

func eventOf(response *pb.WatchResponse) Event {
	change := response.GetChange()
	event := Event{EventBookmark, response.Revision, change.GetPath(), change.GetVersion(), dataOf(change.GetData())}
	switch {
	case response.GetResync() != nil:
		event.Type = EventResync
	case change.GetKind() == pb.ChangeKind_CHANGE_KIND_PUT:
		event.Type = EventPut
	case change.GetKind() == pb.ChangeKind_CHANGE_KIND_DELETE:
		event.Type = EventDelete
	case change != nil:
		event.Type = EventMetadata
	}
	return event
}
