package strongroom_test

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"log"
	"os"
	"testing"

	"strongroom"
)

// The examples need a cluster in VAULT_ADDR, and a token that may write below secret/app/. Only the tests run without.
func TestMain(m *testing.M) {
	if flag.Parse(); os.Getenv("VAULT_ADDR") == "" {
		flag.Set("test.skip", "^Example")
	}
	m.Run()
}

func connect() (context.Context, *strongroom.Client) {
	client, err := strongroom.New(context.Background())
	if err != nil {
		log.Fatal(err)
	}
	return context.Background(), client
}

func ExampleData_Decode() {
	ctx, client := connect()
	defer client.Close()
	kv := client.KV("secret")
	if _, err := kv.Put(ctx, "app/example/rate", []byte(`{"rate": 0.10}`)); err != nil {
		log.Fatal(err)
	}

	secret, err := kv.Get(ctx, "app/example/rate")
	if err != nil {
		log.Fatal(err)
	}
	var data map[string]any
	err = secret.Data.Decode(&data)
	fmt.Println(secret.Data, data["rate"], err)
	// Output: [redacted] 0.10 <nil>
}

func ExampleKV_CheckAndSet() {
	ctx, client := connect()
	defer client.Close()
	kv := client.KV("secret")
	version, err := kv.Put(ctx, "app/example/owner", map[string]string{"owner": "a"})
	if err != nil {
		log.Fatal(err)
	}

	for _, owner := range []string{"b", "c"} {
		_, err := kv.CheckAndSet(ctx, "app/example/owner", version.Number, map[string]string{"owner": owner})
		fmt.Println(owner, "was too late:", errors.Is(err, strongroom.ErrCheckAndSet))
	}
	// Output:
	// b was too late: false
	// c was too late: true
}

func ExampleKV_Watch() {
	ctx, client := connect()
	defer client.Close()
	kv := client.KV("secret")

	for event, err := range kv.Watch(ctx, "app/example/color", strongroom.Values()) {
		if err != nil {
			log.Fatal(err)
		}
		if event.Type == strongroom.EventPut {
			fmt.Println(event.Path, event.Data.Field("color"))
			break
		}
		// The watch has begun, so it will report this write.
		if _, err := kv.Put(ctx, "app/example/color", map[string]string{"color": "green"}); err != nil {
			log.Fatal(err)
		}
	}
	// Output: app/example/color green
}
