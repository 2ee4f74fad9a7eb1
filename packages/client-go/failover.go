package strongroom

import (
	"context"
	"errors"
	"math/rand/v2"
	"regexp"
	"slices"
	"time"
	"uuid"

	"google.golang.org/grpc"
	"google.golang.org/grpc/metadata"
	"google.golang.org/protobuf/proto"

	"strongroom/internal/pb"
)

// An invoker lets the generated clients make their unary calls with failover.
type invoker struct {
	grpc.ClientConnInterface // Nil: streams are opened on one node's connection.
	c                        *Client
	token                    *string // Nil stands for the client's token, which a new login may replace.
}

func (c *Client) rpc() invoker               { return invoker{c: c} }
func (c *Client) rpcAs(token string) invoker { return invoker{c: c, token: &token} }

func (v invoker) Invoke(ctx context.Context, method string, request, reply any, _ ...grpc.CallOption) error {
	c := v.c
	call := call{method: method, request: request.(proto.Message), reply: reply.(proto.Message), sender: c.sender}
	call.caller, call.route = ctx, routeOf(method, request)
	if _, ok := ctx.Deadline(); !ok {
		var cancel context.CancelFunc
		ctx, cancel = context.WithTimeout(ctx, c.timeoutIn(ctx))
		defer cancel()
	}
	due, _ := ctx.Deadline()
	call.end = due.Add(call.route.wait)
	if v.token != nil {
		call.token = *v.token
		return c.failOver(ctx, &call)
	}
	held := c.token.current.Load()
	// A node does not learn that a client has left a call on a shared stream.
	call.token, call.batchable = held.value.text, call.route.wait == 0
	err := c.failOver(ctx, &call)
	if err = c.recoverToken(ctx, held, err); err == errNewToken {
		call.token = c.token.get().text
		return c.failOver(ctx, &call)
	}
	return err
}

type call struct {
	method         string
	request, reply proto.Message
	token          string
	sender         sender
	batchable      bool
	caller         context.Context // Without the client's timeout.
	route          route
	end            time.Time // An attempt also gets the time of its route, while its node serves.
}

// A sender has the headers that stay the same for a client.
type sender struct{ namespace, consumer string }

func withHeaders(ctx context.Context, token string, from sender) context.Context {
	headers := metadata.Pairs("x-vault-token", token, "x-vault-namespace", from.namespace)
	if from.consumer != "" {
		headers.Set("strongroom-consumer", from.consumer)
	}
	// The metadata of the caller's own gRPC calls must not reach the cluster.
	return metadata.NewOutgoingContext(ctx, headers)
}

// failOver tries the nodes in turn until the context's deadline. All attempts of a write have one idempotency key.
func (c *Client) failOver(ctx context.Context, call *call) error {
	deadline, _ := ctx.Deadline()
	share := max(time.Second, time.Until(deadline)/3)
	nodes := &c.members.usable
	if r, ok := call.request.(*pb.ExecuteRequest); ok && nodePath.MatchString(r.Path) {
		nodes = &c.members.given
	}
	c.members.called.Store(true)
	var last, doubt *Error
	var sealed []*member
	afterDoubt := deadline.Add(doubtLimit)
	for tries := 1; ctx.Err() == nil; tries++ {
		if c.life.Err() != nil {
			last = errClosed()
			break
		}
		n := c.members.pick(ctx, nodes)
		if n == nil {
			break
		}
		start := time.Now()
		attempt, cancel := c.limit(ctx, call, n, share, len(*nodes.Load()) > 1)
		err := n.invoke(attempt, call)
		isSilent := context.Cause(attempt) == errSilent
		cancel()
		if err == nil {
			n.proven.Store(&start)
			return nil
		}
		// The longer wait for this node must not use up the time for the others.
		if isSilent && call.route.creates && len(*nodes.Load()) > 1 {
			ctx, cancel = context.WithDeadline(call.caller, afterDoubt)
			defer cancel()
			deadline, _ = ctx.Deadline()
		}
		if err.Address = n.address; err.uncertain {
			doubt = err
		}
		// An attempt that the deadline has cut short says less than the one before it. A node that is down says less
		// than one that is not trusted.
		if last == nil || time.Now().Before(deadline) && !(last.Subcode == untrusted && err.Code == ErrUnavailable) {
			last = err
		}
		if !err.failsOver() {
			last = err
			break
		}
		if ctx.Err() != context.Canceled {
			c.members.leave(n)
		}
		if sealed = slices.DeleteFunc(sealed, func(m *member) bool { return m == n }); recoveryOf(err.Code) == elsewhere {
			sealed = append(sealed, n)
		}
		// Only an operator can unseal or repair a node, so the call does not wait for that.
		next := *nodes.Load()
		if !slices.ContainsFunc(next, func(m *member) bool { return !slices.Contains(sealed, m) }) || doubt != nil && ignoresKey(call.request) {
			break
		}
		if tries%len(next) == 0 {
			sleep(ctx, backoff(tries/len(next), 500*time.Millisecond))
		}
	}
	return verdict(ctx, call, last, doubt)
}

var errSilent = errors.New("the node gives no sign of life")

// limit returns the context of an attempt, so that a node that hangs leaves time for the others. An attempt takes more
// than its share only while its node serves.
func (c *Client) limit(ctx context.Context, call *call, n *member, share time.Duration, hasOthers bool) (context.Context, func()) {
	deadline, _ := ctx.Deadline()
	left := time.Until(deadline)
	// Members that it has learned must not shorten the time that a client with one address gives a slow call.
	isAlone, quiet := len(*c.members.given.Load()) == 1, share
	if isAlone && hasOthers {
		quiet += probeLimit
	} else if isAlone {
		quiet = left
	}
	if call.route.wait == 0 && (!isAlone || quiet >= left) {
		return context.WithTimeout(ctx, quiet)
	}
	ctx, cancel := context.WithDeadline(call.caller, call.end)
	ctx, giveUp := context.WithCancelCause(ctx)
	quiet = min(quiet, left)
	answer, serves := min(probeLimit, quiet*2/3), c.members.servesNow
	if call.route.creates {
		answer, serves = doubtLimit, c.members.servesSoon
	}
	isAlive := func(ctx context.Context) bool { return serves(ctx, n) }
	stop := whileAlive(quiet, answer, time.Until(call.end), isAlive, func() { giveUp(errSilent) })
	return ctx, func() { stop(); cancel() }
}

// verdict returns the error of a call from its last attempt, and from one that may have taken effect.
func verdict(ctx context.Context, call *call, last, doubt *Error) *Error {
	result := Error{Code: ErrUnavailable, Message: "the context has ended"}
	if last != nil {
		result = *last
	}
	result.cause = ctx.Err()
	if deadline, _ := ctx.Deadline(); result.cause == nil && !time.Now().Before(deadline) {
		result.cause = context.DeadlineExceeded // gRPC can notice the deadline before the context does.
	}
	keyed, ok := call.request.(interface{ GetRequestId() string })
	switch {
	case !ok || keyed.GetRequestId() == "":
		if result.Code == "leadership_lost" || result.Code == "closing" || recoveryOf(result.Code) == uncertain {
			result.Code = ErrUnavailable
		}
	case doubt != nil && !settles(last):
		result.Code, result.Subcode, result.RequestID = ErrOutcomeUnknown, "", doubt.RequestID
		result.Message = "the write may have taken effect; read before you repeat it: " + doubt.Message
	case result.failsOver() && recoveryOf(result.Code) != elsewhere:
		result.Code = ErrNotCommitted
	}
	return result.about(call.route.operation, call.route.pathOf(call.request))
}

// settles reports whether a refusal also decides the earlier attempts. One that had taken effect would have been
// answered from its idempotency key. The key belongs to the token, so a refused token decides nothing.
func settles(e *Error) bool {
	switch e.Code {
	case ErrCheckAndSet, "check_and_set_required", "invalid_request", "invalid_field":
		return true
	}
	return false
}

var (
	systemPath      = regexp.MustCompile(`(?i)(^|/)sys/`)
	keyedSystemPath = regexp.MustCompile("^sys/(" + repeatable + ")")
	nodePath        = regexp.MustCompile(nodePaths)
)

// ignoresKey reports whether the server might execute a repeated write twice.
func ignoresKey(request proto.Message) bool {
	r, ok := request.(*pb.ExecuteRequest)
	return ok && r.RequestId != "" && systemPath.MatchString(r.Path) && !keyedSystemPath.MatchString(r.Path)
}

func idempotencyKey() string { return uuid.NewV7().String() }

// backoff returns a random pause, whose bound doubles with each failure up to the limit.
func backoff(failures int, limit time.Duration) time.Duration {
	bound := min(limit, 25*time.Millisecond<<min(failures, 20))
	return bound/2 + rand.N(bound/2)
}

// sleep reports whether the time passed before the context ended.
func sleep(ctx context.Context, d time.Duration) bool {
	select {
	case <-time.After(d):
		return ctx.Err() == nil
	case <-ctx.Done():
		return false
	}
}
