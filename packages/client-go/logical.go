package strongroom

import (
	"context"
	"encoding/json"
	"errors"
	"log/slog"
	"net/url"
	"strings"
	"time"

	"strongroom/internal/pb"
)

// A Response is the result of a request to any path of the HTTP API.
type Response struct {
	Data     Data      // The whole body for a path without Vault's envelope.
	Auth     Data      // The token of a login.
	WrapInfo Data      // The token of a wrapped response.
	Body     Sensitive // The body as it was sent, which need not be JSON.
	Lease    Lease     // Has no ID unless the response is a dynamic secret.
	Warnings []string  // The server's warnings, such as of an unknown field.
	Status   int       // The HTTP status. It is 400 or more only for a response with data, such as a failed batch.
}

// LogValue implements [slog.LogValuer].
func (r Response) LogValue() slog.Value { return printed(r) }

// A RequestOption changes a request to any path.
type RequestOption func(*request)

type request struct{ *pb.ExecuteRequest }

// Query sets the parameters of the request.
func Query(values url.Values) RequestOption { return func(r *request) { r.Query = values.Encode() } }

// Wrap returns a single-use token with this lifetime in place of the response.
func Wrap(ttl time.Duration) RequestOption {
	return func(r *request) { r.WrapTtlSeconds = max(1, wholeSeconds(ttl)) }
}

// Read gets a path, such as "sys/mounts".
func (c *Client) Read(ctx context.Context, path string, options ...RequestOption) (Response, error) {
	return execute(ctx, c.rpc(), pb.Operation_OPERATION_READ, path, nil, options)
}

// Write posts a body, which is encoded like the data of [KV.Put]. Many paths below sys/ ignore idempotency keys, so a
// write to one of them is not repeated after an attempt of unknown outcome.
func (c *Client) Write(ctx context.Context, path string, body any, options ...RequestOption) (Response, error) {
	return execute(ctx, c.rpc(), pb.Operation_OPERATION_WRITE, path, body, options)
}

// Patch applies a JSON merge patch (RFC 7396).
func (c *Client) Patch(ctx context.Context, path string, body any, options ...RequestOption) (Response, error) {
	return execute(ctx, c.rpc(), pb.Operation_OPERATION_PATCH, path, body, options)
}

// Delete deletes a path.
func (c *Client) Delete(ctx context.Context, path string, options ...RequestOption) error {
	_, err := execute(ctx, c.rpc(), pb.Operation_OPERATION_DELETE, path, nil, options)
	return err
}

// List returns the names directly below a path.
func (c *Client) List(ctx context.Context, path string, options ...RequestOption) ([]string, error) {
	var listing struct{ Keys []string }
	response, err := execute(ctx, c.rpc(), pb.Operation_OPERATION_LIST, path, nil, options)
	if err == nil {
		err = response.Data.Decode(&listing)
	} else if errors.Is(err, ErrNotFound) {
		err = nil
	}
	return listing.Keys, err
}

func execute(ctx context.Context, via invoker, operation pb.Operation, path string, body any, options []RequestOption) (_ Response, err error) {
	r := &request{&pb.ExecuteRequest{Operation: operation, Path: path}}
	for _, option := range options {
		option(r)
	}
	switch operation {
	case pb.Operation_OPERATION_WRITE, pb.Operation_OPERATION_PATCH:
		if r.Body, err = encode(body); err != nil {
			return Response{}, err
		}
		fallthrough
	case pb.Operation_OPERATION_DELETE:
		r.RequestId = idempotencyKey()
	}
	reply, err := pb.NewLogicalServiceClient(via).Execute(ctx, r.ExecuteRequest)
	if err != nil {
		return Response{}, err
	}
	if reply.Status == 404 {
		return Response{}, Error{Code: ErrNotFound, Message: "the path has no data"}.about(routeOf("", r.ExecuteRequest).operation, path)
	}
	response := Response{Body: sensitive(string(reply.Body)), Status: int(reply.Status)}
	var envelope struct {
		Data, Auth json.RawMessage
		WrapInfo   json.RawMessage `json:"wrap_info"`
		LeaseID    string          `json:"lease_id"`
		TTL        uint64          `json:"lease_duration"`
		Renewable  bool
		Warnings   []string
	}
	if strings.Contains(reply.ContentType, "json") && json.Unmarshal(reply.Body, &envelope) == nil {
		if envelope.Data == nil {
			envelope.Data = reply.Body
		}
		response.Data, response.Auth, response.WrapInfo = dataOf(envelope.Data), dataOf(envelope.Auth), dataOf(envelope.WrapInfo)
		response.Lease, response.Warnings = Lease{envelope.LeaseID, seconds(envelope.TTL), envelope.Renewable}, envelope.Warnings
	}
	return response, nil
}
