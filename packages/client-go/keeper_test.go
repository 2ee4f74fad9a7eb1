package strongroom

import (
	"context"
	"log/slog"
	"regexp"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"
)

func TestKeeperReplacesEachGrantBeforeItExpires(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const ttl, maxTTL = time.Hour, 5 * time.Hour
		var expiry atomic.Pointer[time.Time]
		var renewals atomic.Int32
		issued := 0
		k := newKeeper(t.Context(), slog.New(slog.DiscardHandler), "test", func(context.Context) (grant[int], error) {
			issued++
			limit := time.Now().Add(maxTTL)
			expiry.Store(new(time.Now().Add(ttl)))
			return grant[int]{value: issued, ttl: ttl, renew: func(context.Context) (time.Duration, error) {
				if renewals.Add(1)%4 != 0 {
					return 0, &Error{Code: ErrUnavailable}
				}
				left := min(ttl, time.Until(limit))
				expiry.Store(new(time.Now().Add(left)))
				return left, nil
			}}, nil
		})
		if err := k.start(t.Context()); err != nil {
			t.Fatal(err)
		}
		for range 24 * 60 {
			if time.Sleep(time.Minute); time.Until(*expiry.Load()) < 10*time.Minute {
				t.Fatalf("grant %d has only %v left", k.get(), time.Until(*expiry.Load()))
			}
		}
		if count := k.get(); count != 6 {
			t.Errorf("a day took %d grants, want 6", count)
		}
	})
}

func TestKeeperRenewsWhileThereIsNoSuccessor(t *testing.T) {
	for name, respond := range map[string]func(age time.Duration) (time.Duration, error){
		"the TTL is lowered": func(time.Duration) (time.Duration, error) { return 10 * time.Minute, nil },
		"the database is away": func(age time.Duration) (time.Duration, error) {
			if age < 2*time.Hour {
				return time.Hour, &Error{Code: "external_error"} // The server has renewed the lease before it fails.
			}
			return time.Hour, nil
		},
		"a policy is mended": func(age time.Duration) (time.Duration, error) {
			if age < 45*time.Minute {
				return 0, &Error{Code: ErrPermissionDenied}
			}
			return time.Hour, nil
		},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				start, issued := time.Now(), false
				var expiry atomic.Pointer[time.Time]
				expiry.Store(new(start.Add(time.Hour)))
				k := newKeeper(t.Context(), slog.New(slog.DiscardHandler), "test", func(context.Context) (grant[int], error) {
					if issued {
						return grant[int]{}, invalid("the secret ID is spent")
					}
					issued = true
					return grant[int]{value: 1, ttl: time.Hour, renew: func(context.Context) (time.Duration, error) {
						ttl, err := respond(time.Since(start))
						if ttl > 0 {
							expiry.Store(new(time.Now().Add(ttl)))
						}
						return ttl, err
					}}, nil
				})
				if err := k.start(t.Context()); err != nil {
					t.Fatal(err)
				}
				for range 5 * 60 {
					if time.Sleep(time.Minute); time.Until(*expiry.Load()) <= 0 {
						t.Fatalf("the grant has expired after %v", time.Since(start))
					}
				}
			})
		})
	}
}

func TestKeeperLogsEachCauseOnce(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		down := func(node string) error { return &Error{Code: ErrUnavailable, Message: node} }
		ca := &Error{Code: ErrUnavailable, Message: "ca", Subcode: untrusted}
		answers := []error{nil, down("n1"), down("n2"), ca, down("n2"), ca, invalid("a"), invalid("a"), invalid("b"), nil, down("n3")}
		var log strings.Builder
		k := newKeeper(t.Context(), slog.New(slog.NewTextHandler(&log, nil)), "test", func(context.Context) (grant[int], error) {
			if len(answers) == 0 {
				return grant[int]{}, nil
			}
			err := answers[0]
			answers = answers[1:]
			return grant[int]{ttl: time.Minute}, err
		})
		k.start(t.Context())
		time.Sleep(time.Hour)
		synctest.Wait()
		if got := regexp.MustCompile(`.*: (\w+) \(.*\n`).ReplaceAllString(log.String(), "$1 "); got != "n1 ca a b n3 " {
			t.Errorf("the log has %q", got)
		}
	})
}
