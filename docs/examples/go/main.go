// This client writes, reads and watches a secret over gRPC. docs/clients/grpc.md shows how to run it.
package main

import (
	"context"
	"encoding/json"
	"fmt"
	"log"
	"os"
	"time"

	pb "example.com/client/gen/strongroom/v1"
	"github.com/google/uuid"
	"google.golang.org/grpc"
	"google.golang.org/grpc/credentials"
	"google.golang.org/grpc/metadata"
)

const mount, path = "secret", "grpc-example"

func main() {
	tls := must(credentials.NewClientTLSFromFile(os.Getenv("VAULT_CACERT"), ""))
	conn := must(grpc.NewClient(os.Getenv("STRONGROOM_GRPC_ADDR"), grpc.WithTransportCredentials(tls)))
	defer conn.Close()
	ctx, cancel := context.WithTimeout(context.Background(), 30*time.Second)
	defer cancel()
	ctx = metadata.AppendToOutgoingContext(ctx, "x-vault-namespace", os.Getenv("VAULT_NAMESPACE"))
	ctx = metadata.AppendToOutgoingContext(ctx, "x-vault-token", token(ctx, conn))

	// A watch reports every change after its first message.
	watch := must(pb.NewWatchServiceClient(conn).Watch(ctx, &pb.WatchRequest{Mount: mount, Path: path}))
	must(watch.Recv())

	// A retry with the same request ID, on any node, takes effect only once.
	kv := pb.NewKvServiceClient(conn)
	data, id := []byte(`{"greeting": "hello"}`), must(uuid.NewV7()).String()
	written := must(kv.Put(ctx, &pb.PutRequest{Mount: mount, Path: path, Data: data, RequestId: id})).Version
	fmt.Println("wrote version", written.Number)

	secret := must(kv.Get(ctx, &pb.GetRequest{Mount: mount, Path: path}))
	fmt.Println("read", string(secret.Data))

	// With cas 0, a write fails if the secret exists. The trailer has the error's stable code.
	var trailer metadata.MD
	create := &pb.PutRequest{Mount: mount, Path: path, Data: data, Cas: new(uint64(0))}
	if _, err := kv.Put(ctx, create, grpc.Trailer(&trailer)); err != nil {
		code := trailer.Get("strongroom-code")
		if len(code) == 0 {
			log.Fatal(err) // The connection failed.
		}
		fmt.Println("refused with", code[0])
	}

	for {
		if change := must(watch.Recv()).GetChange(); change.GetVersion() == written.Number {
			fmt.Println("saw", change.Kind, "of", change.Path)
			return
		}
	}
}

// token logs in with AppRole if ROLE_ID is set. Otherwise it returns VAULT_TOKEN.
func token(ctx context.Context, conn *grpc.ClientConn) string {
	if os.Getenv("ROLE_ID") == "" {
		return os.Getenv("VAULT_TOKEN")
	}
	body := must(json.Marshal(map[string]string{"role_id": os.Getenv("ROLE_ID"), "secret_id": os.Getenv("SECRET_ID")}))
	request := &pb.ExecuteRequest{Operation: pb.Operation_OPERATION_WRITE, Path: "auth/approle/login", Body: body}
	var login struct {
		Auth struct {
			ClientToken string `json:"client_token"`
		} `json:"auth"`
	}
	if err := json.Unmarshal(must(pb.NewLogicalServiceClient(conn).Execute(ctx, request)).Body, &login); err != nil {
		log.Fatal(err)
	}
	return login.Auth.ClientToken
}

// must ends the program on an error.
func must[T any](value T, err error) T {
	if err != nil {
		log.Fatal(err)
	}
	return value
}
