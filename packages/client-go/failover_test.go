package strongroom

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"
	"testing"
)

func TestWriteKeepsItsKeyAndItsDoubt(t *testing.T) {
	for _, test := range []struct {
		script string
		want   error
	}{
		{"lost outcome_unknown not_committed", nil},
		{"reset sealed", ErrOutcomeUnknown},
		{"lost sealed", ErrOutcomeUnknown},
		{"lost permission_denied", ErrOutcomeUnknown},
		{"lost idempotency_key_expired", ErrOutcomeUnknown},
		{"lost check_and_set_mismatch", ErrCheckAndSet},
		{"overloaded sealed", ErrSealed},
		{"audit_outcome_unknown audit_unavailable", ErrOutcomeUnknown},
		{"closing audit_unavailable", Code("audit_unavailable")},
		{"closing disk_full", Code("disk_full")},
	} {
		t.Run(test.script, func(t *testing.T) {
			c, n := connectTo(t, strings.Fields(test.script)...)
			if _, err := c.KV("secret").Put(t.Context(), "a", nil); !errors.Is(err, test.want) {
				t.Errorf("got %v, want %v", err, test.want)
			}
			if len(n.keys) < 2 || len(slices.Compact(n.keys)) != 1 {
				t.Errorf("the attempts had the keys %q", n.keys)
			}
		})
	}
}

func TestWriteIsNotRepeatedIfItsPathIgnoresKeys(t *testing.T) {
	for path, want := range map[string]error{"sys/step-down": ErrOutcomeUnknown, "team/sys/rotate": ErrOutcomeUnknown, "sys/mounts/kv": nil} {
		c, _ := connectTo(t, "lost")
		if _, err := c.Write(t.Context(), path, nil); !errors.Is(err, want) {
			t.Errorf("%s: got %v, want %v", path, err, want)
		}
	}
}

func TestNodeThatCannotAuditIsPassedOver(t *testing.T) {
	first, _ := connectTo(t, "audit_unavailable")
	address := first.Addresses()[0]
	c, err := New(t.Context(), WithAddresses(address, strings.Replace(address, "127.0.0.1", "localhost", 1)), WithoutTLS())
	if err != nil {
		t.Fatal(err)
	}
	defer c.Close()
	if _, err := c.KV("secret").Get(t.Context(), "a"); err != nil {
		t.Error(err)
	}
}

func TestCallsEndWithTheirContextOrClient(t *testing.T) {
	c, n := connectTo(t)
	ctx, cancel := context.WithCancel(t.Context())
	cancel()
	if _, err := c.KV("secret").Put(ctx, "a", nil); !errors.Is(err, context.Canceled) || !errors.Is(err, ErrNotCommitted) {
		t.Errorf("with a cancelled context: %v", err)
	}
	c.Close()
	if _, err := c.KV("secret").Get(t.Context(), "a"); !errors.Is(err, ErrOptions) || len(n.keys) > 0 {
		t.Errorf("with a closed client: %v after %d requests", err, len(n.keys))
	}
}

func TestAPathThatIsNotUTF8IsRefused(t *testing.T) {
	c, n := connectTo(t)
	if _, err := c.KV("secret").Put(t.Context(), "\xff", nil); !errors.Is(err, ErrOptions) || len(n.keys) > 0 {
		t.Errorf("a write: %v after %d requests", err, len(n.keys))
	}
	for _, err := range c.KV("secret").Watch(t.Context(), "\xff") {
		if !errors.Is(err, ErrOptions) {
			t.Errorf("a watch: %v", err)
		}
	}
}

func TestEachCallIsSentOnceIfBatchesAreRefused(t *testing.T) {
	c, n := connectTo(t)
	var calls sync.WaitGroup
	for range 200 {
		calls.Go(func() {
			if _, err := c.KV("secret").Get(t.Context(), "a"); err != nil {
				t.Error(err)
			}
		})
	}
	if calls.Wait(); len(n.keys) != 200 {
		t.Errorf("the node got %d calls", len(n.keys))
	}
}

func TestPrintingReadsNoSharedState(t *testing.T) {
	c, _ := connectTo(t)
	got := fmt.Sprintf("%s %#v %+v", c.KV("secret"), c.Database("db"), c.TransitKey("transit", "a"))
	if want := "strongroom.KV(secret) strongroom.Database(db) strongroom.TransitKey(transit/a)"; got != want {
		t.Errorf("got %s, want %s", got, want)
	}
}

func TestErrorNamesItsRequestInOneLine(t *testing.T) {
	refused := refusal("invalid_request", "", "2 errors occurred:\n\t* no name\n\t* no\nkey\n\n", "")
	want := "strongroom: write a b: no name; no key (invalid_request)"
	if got := refused.about("write", "a\nb").Error(); got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}
