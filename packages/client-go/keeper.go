package strongroom

import (
	"context"
	"log/slog"
	"math/rand/v2"
	"sync"
	"sync/atomic"
	"time"
)

// A grant is a token or a database credential with its lifetime.
type grant[T comparable] struct {
	value      T
	ttl        time.Duration                                // Zero if it never expires.
	renew      func(context.Context) (time.Duration, error) // Nil if it cannot be renewed.
	superseded <-chan struct{}                              // Closed if it must be replaced early.
	follow     func(context.Context) <-chan struct{}        // Optional. The channel is closed if it was revoked.

	start    time.Time
	term     context.Context // Ends when another grant is acquired.
	end      context.CancelFunc
	failure  error // Of the last attempt to replace it.
	failedAt time.Time
	logged   causes // Of the attempts to replace it. The keeper's mutex guards them.
}

// A keeper renews a grant, and replaces it before it expires.
type keeper[T comparable] struct {
	life     context.Context
	log      *slog.Logger
	acquire  func(context.Context) (grant[T], error)
	onChange func(previous, next T) // Optional. The first call gets the zero value as previous.
	changed  signal
	gate     chan struct{} // Held during a replacement.
	current  atomic.Pointer[grant[T]]
	mu       sync.Mutex
}

func newKeeper[T comparable](life context.Context, log *slog.Logger, kind string, acquire func(context.Context) (grant[T], error)) *keeper[T] {
	k := &keeper[T]{life: life, log: log.With("credential", kind), acquire: acquire, gate: make(chan struct{}, 1)}
	k.current.Store(&grant[T]{end: func() {}})
	return k
}

func (k *keeper[T]) get() T { return k.current.Load().value }

func (k *keeper[T]) start(ctx context.Context) error { return k.replace(ctx, k.current.Load()) }

// replace acquires the successor of a grant, unless another goroutine has done so. The context limits only the wait:
// an abandoned request could spend a single-use secret ID, or leave a database user behind.
func (k *keeper[T]) replace(ctx context.Context, old *grant[T]) error {
	done := make(chan error, 1)
	select {
	case k.gate <- struct{}{}:
		go func() {
			defer func() { <-k.gate }()
			done <- k.succeed(old)
		}()
	case <-ctx.Done():
	}
	select {
	case err := <-done:
		return err
	case <-ctx.Done():
		return &Error{Code: ErrUnavailable, Message: "no new credential was issued in time", cause: ctx.Err()}
	}
}

func (k *keeper[T]) succeed(old *grant[T]) error {
	switch {
	case k.life.Err() != nil:
		return errClosed()
	case k.current.Load() != old:
		return nil
	case time.Since(old.failedAt) < time.Second:
		return old.failure // Many refused calls cause only one login.
	}
	start := time.Now() // The server starts the TTL later, so this errs on the early side.
	next, err := k.acquire(k.life)
	if err != nil {
		old.failure, old.failedAt = err, time.Now()
		return err
	}
	next.start = start
	next.term, next.end = context.WithCancel(k.life)
	k.current.Store(&next)
	old.end()
	if next.value != old.value {
		if k.onChange != nil {
			k.onChange(old.value, next.value)
		}
		k.changed.fire()
	}
	go k.keep(&next)
	return nil
}

func (k *keeper[T]) keep(g *grant[T]) {
	k.renewUntilDue(g)
	for failures := 0; g.term.Err() == nil; failures++ {
		k.attempt(g)
		sleep(g.term, time.Second+backoff(failures, 9*time.Second))
	}
}

// attempt tries once to replace a grant, for which no caller waits.
func (k *keeper[T]) attempt(g *grant[T]) {
	err := k.replace(g.term, g)
	k.mu.Lock()
	defer k.mu.Unlock()
	if err != nil && g.term.Err() == nil && g.logged.isNew(err) {
		k.log.Warn("strongroom: replacement failed", "error", err)
	}
}

// renewUntilDue renews when about a third of the TTL is left. It returns when the grant must be replaced.
func (k *keeper[T]) renewUntilDue(g *grant[T]) {
	expiry, renew := g.start.Add(g.ttl), g.renew
	reserve := g.ttl/3 + rand.N(g.ttl/10+1)
	var revoked <-chan struct{}
	if g.follow != nil {
		revoked = g.follow(g.term)
	}
	var logged causes
	for failures := 0; ; {
		var due <-chan time.Time
		if g.ttl > 0 {
			due = time.After(max(time.Until(expiry)-reserve, 200*time.Millisecond, backoff(failures, 10*time.Second)))
		}
		select {
		case <-due:
		case <-g.superseded:
			return
		case <-revoked:
			return
		case <-g.term.Done():
			return
		}
		// In an outage, the end of the lifetime is kept for a replacement.
		start, left := time.Now(), time.Until(expiry)-min(reserve/2, 30*time.Second)
		if renew == nil || left <= 0 {
			return
		}
		ctx, cancel := context.WithTimeout(g.term, min(left, 10*time.Second))
		ttl, err := renew(ctx)
		cancel()
		if err == nil {
			if failures, logged, expiry = 0, nil, start.Add(ttl); ttl < g.ttl {
				renew = nil // It has reached its maximum TTL.
			}
			continue
		}
		if failures++; g.term.Err() == nil && logged.isNew(err) {
			k.log.Warn("strongroom: renewal failed", "error", err)
		}
		if !isRetryable(err) {
			return
		}
	}
}

// A signal wakes all goroutines that wait for the next event. The zero value is ready for use.
type signal struct {
	mu sync.Mutex
	ch chan struct{}
}

func (s *signal) next() <-chan struct{} {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.ch == nil {
		s.ch = make(chan struct{})
	}
	return s.ch
}

func (s *signal) fire() {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.ch != nil {
		close(s.ch)
		s.ch = nil
	}
}

func seconds(n uint64) time.Duration { return time.Duration(n) * time.Second }
