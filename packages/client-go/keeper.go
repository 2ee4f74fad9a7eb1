package strongroom

import (
	"context"
	"log/slog"
	"math"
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
	var revoked <-chan struct{}
	if g.follow != nil {
		revoked = g.follow(g.term)
	}
	due := time.NewTimer(math.MaxInt64)
	defer due.Stop()
	if g.ttl > 0 {
		go k.renew(g, due)
	}
	select {
	case <-due.C:
	case <-g.superseded:
	case <-revoked:
	case <-g.term.Done():
	}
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

// renew renews when about a third of the TTL is left, and sets the timer to the time at which a successor is due. None
// may be available, so it goes on until one is in use, or the server says that the grant has ended.
func (k *keeper[T]) renew(g *grant[T], due *time.Timer) {
	for start, ttl, ok := g.start, g.ttl, true; ok; {
		share := 1.0/3 + rand.Float64()/10
		expiry, reserve := start.Add(ttl), time.Duration(share*float64(g.ttl))
		// A shorter TTL means that the maximum is near, or that an operator has lowered the TTL.
		if g.renew != nil && ttl >= g.ttl {
			reserve = min(reserve/2, 30*time.Second) // In an outage, the end of the lifetime is kept for a replacement.
		}
		due.Reset(max(time.Until(expiry)-reserve, shortestPause))
		if g.renew == nil || ttl == 0 {
			return
		}
		pause := max(time.Until(expiry)-time.Duration(share*float64(ttl)), shortestPause)
		start, ttl, ok = k.renewOnce(g, due, pause, expiry, ttl < g.ttl)
	}
}

// shortestPause prevents a busy loop if the server grants almost no time.
const shortestPause = 200 * time.Millisecond

// renewOnce tries after the pause, until a renewal succeeds or the grant has ended. It returns the new lifetime.
func (k *keeper[T]) renewOnce(g *grant[T], due *time.Timer, pause time.Duration, expiry time.Time, shortened bool) (time.Time, time.Duration, bool) {
	var logged causes
	for failures := 1; sleep(g.term, pause); failures++ {
		start := time.Now()
		// A renewal that has little time leaves a hanging node sooner.
		ttl, err := g.renew(context.WithValue(g.term, shorterTimeout{}, min(max(time.Until(expiry)/2, 3*time.Second), 10*time.Second)))
		if err == nil {
			return start, ttl, true
		}
		left := time.Until(expiry)
		// The server states a TTL in whole seconds. It is no fault that a grant reaches its maximum.
		isOver := !mayPass(err) && left < time.Second
		if g.term.Err() == nil && !(isOver && shortened) && logged.isNew(err) {
			k.log.Warn("strongroom: renewal failed", "error", err)
		}
		if mayPass(err) {
			// The known expiry is no reason to stop: the server may have renewed the lease before it failed.
			if pause = backoff(failures, 10*time.Second); left > 0 {
				pause = min(pause, left/2)
			}
			pause = max(pause, shortestPause)
			continue
		}
		if due.Reset(0); isOver || isInvalidToken(err) {
			break
		}
		pause = left / 2 // An operator may mend the policy or the role in time.
	}
	return time.Time{}, 0, false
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
