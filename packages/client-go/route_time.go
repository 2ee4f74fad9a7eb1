package strongroom

import (
	"context"
	"regexp"
	"time"

	"strongroom/internal/pb"
)

type slowRoute struct {
	isWrite bool
	wait    time.Duration
	pattern *regexp.Regexp
}

// routeTime returns the time that the server may spend on a request at another system. A mount can have any path, so
// the end of the path decides.
func routeTime(method string, request any) time.Duration {
	r, ok := request.(*pb.ExecuteRequest)
	if !ok {
		return methodWait(method)
	}
	isWrite := r.Operation != pb.Operation_OPERATION_READ && r.Operation != pb.Operation_OPERATION_LIST
	for _, route := range slowRoutes {
		if route.isWrite == isWrite && route.pattern.MatchString("/"+r.Path) {
			return route.wait
		}
	}
	return 0
}

// shorterTimeout is the key of a duration in a context, which shortens the client's timeout. Unlike a deadline, it is
// extended by the time of a route.
type shorterTimeout struct{}

func (c *Client) timeoutIn(ctx context.Context) time.Duration {
	if shorter, ok := ctx.Value(shorterTimeout{}).(time.Duration); ok {
		return min(shorter, c.timeout)
	}
	return c.timeout
}
