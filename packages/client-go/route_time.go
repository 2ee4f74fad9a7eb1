package strongroom

import (
	"context"
	"regexp"
	"strings"
	"time"

	"google.golang.org/protobuf/proto"

	"strongroom/internal/pb"
)

type slowRoute struct {
	isWrite bool
	wait    time.Duration
	creates bool
	pattern *regexp.Regexp
}

// A route is the request to the HTTP API that a call stands for.
type route struct {
	operation string
	path      string        // A name in braces is a field of the call's request.
	wait      time.Duration // The time that the server may spend at another system.
	creates   bool          // A second request would create a second credential there.
}

// routeOf knows a slow route by the end of its path, because a mount can have any path.
func routeOf(method string, request any) route {
	r, ok := request.(*pb.ExecuteRequest)
	if !ok {
		return methodRoute(method)
	}
	isWrite := r.Operation != pb.Operation_OPERATION_READ && r.Operation != pb.Operation_OPERATION_LIST
	found := route{operation: strings.ToLower(strings.TrimPrefix(r.Operation.String(), "OPERATION_")), path: "{path}"}
	for _, slow := range slowRoutes {
		if slow.isWrite == isWrite && slow.pattern.MatchString("/"+r.Path) {
			found.wait, found.creates = slow.wait, slow.creates
			break
		}
	}
	return found
}

var fieldInPath = regexp.MustCompile(`/?\{\w+\}`)

// pathOf returns the path with the fields of a request. An empty field takes its slash along.
func (r route) pathOf(request proto.Message) string {
	message := request.ProtoReflect()
	return fieldInPath.ReplaceAllStringFunc(r.path, func(found string) string {
		slash, name, _ := strings.Cut(strings.TrimSuffix(found, "}"), "{")
		if value := message.Get(message.Descriptor().Fields().ByTextName(name)).String(); value != "" {
			return slash + value
		}
		return ""
	})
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
