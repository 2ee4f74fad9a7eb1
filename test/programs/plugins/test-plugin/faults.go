// The faults that a request can ask for.

package main

import (
	"context"
	"fmt"
	"os"
	"strings"
	"syscall"
	"time"

	"github.com/hashicorp/vault/sdk/framework"
	"github.com/hashicorp/vault/sdk/logical"
	"github.com/hashicorp/vault/sdk/plugin/pb"
	"google.golang.org/grpc"
)

// The SDK replaces os.Stderr with a pipe to a gRPC stream. This is the process's own.
var processStderr = os.Stderr

func faultPaths() []*framework.Path {
	return []*framework.Path{
		path("fault/(?P<name>[\\w-]+)", "Plays a fault.",
			fields{"name": text("The fault."), "password": text("The password that the fault leak gives away.")},
			handlers{logical.ReadOperation: answerWithFault, logical.UpdateOperation: answerWithFault}),
	}
}

func answerWithFault(_ context.Context, _ *logical.Request, data *framework.FieldData) (*logical.Response, error) {
	switch name := data.Get("name").(string); name {
	case "token":
		// Only a login may answer with a token.
		return &logical.Response{Auth: &logical.Auth{Policies: []string{"root"}}}, nil
	case "huge":
		return reply(object{"value": strings.Repeat("x", 64<<20)}, nil)
	default:
		return reply(object{"played": name}, playFault(name, data.Get("password").(string)))
	}
}

func playFault(name, password string) error {
	record("fault " + name)
	switch name {
	case "crash":
		os.Exit(3)
	case "panic":
		panic("the test plugin panics")
	case "hang":
		time.Sleep(time.Hour)
	case "freeze":
		// The signal may arrive after this thread could have answered.
		if err := syscall.Kill(os.Getpid(), syscall.SIGSTOP); err != nil {
			return err
		}
		time.Sleep(time.Hour)
	case "flood":
		flood()
	case "leak":
		logger.Error("the statement failed", "password", password)
		fmt.Fprintln(os.Stderr, "the statement failed with", password)
		return fmt.Errorf("syntax error near %q", password)
	default:
		return fmt.Errorf("the test plugin fails on request: %s", name)
	}
	return nil
}

// flood writes far more than a pipe holds to each output, in many lines and in one long line.
func flood() {
	lines := strings.Repeat("flood "+strings.Repeat("x", 200)+"\n", 5000)
	for _, output := range []*os.File{processStderr, os.Stderr, os.Stdout} {
		fmt.Fprint(output, lines)
		fmt.Fprintln(output, strings.Repeat("y", 1<<20))
	}
}

// garble answers fault/nonsense with data that is no JSON, and fault/garbage with a message of another type.
func garble(ctx context.Context, message any, _ *grpc.UnaryServerInfo, handle grpc.UnaryHandler) (any, error) {
	if call, isRequest := message.(*pb.HandleRequestArgs); isRequest {
		switch call.GetRequest().GetPath() {
		case "fault/nonsense":
			return &pb.HandleRequestReply{Response: &pb.Response{Data: "{no JSON"}}, nil
		case "fault/garbage":
			return &pb.StorageEntry{Key: "\x0a\x7f"}, nil
		}
	}
	return handle(ctx, message)
}
