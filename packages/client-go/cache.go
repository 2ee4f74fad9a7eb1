package strongroom

import (
	"cmp"
	"context"
	"errors"
	"sync"
	"time"
)

// CacheLimits are the limits of [WithCache]. A zero field has its default.
type CacheLimits struct {
	Entries  int           // The number of secrets for each mount. The default is 1,000.
	MaxAge   time.Duration // The time until a secret is read again, so that policies apply. The default is 5 minutes.
	MaxStale time.Duration // The greatest age of a secret that is served in an outage. The default is 24 hours.
}

const (
	patience    = time.Second     // The longest wait for the cluster if an earlier value can be used.
	outagePause = 5 * time.Second // After such a wait has failed, earlier values are served at once for this time.
)

// A cache serves an entry as current only if the watch has been connected since before the entry was read.
type cache struct {
	kv     *KV
	limits CacheLimits
	start  sync.Once

	mu        sync.RWMutex
	entries   map[string]*entry // A change removes the entry, so that a running read stores its result nowhere.
	connected bool
	epoch     uint64 // Grows whenever a change may have been missed.
	outage    time.Time
}

type entry struct {
	secret Secret
	err    error     // Nil, or ErrNotFound.
	read   time.Time // Zero until a read has succeeded.
	epoch  uint64
}

// isYounger reports whether the entry was read within a time, and delete_version_after has not deleted its version
// since. No watch reports that.
func (e *entry) isYounger(age time.Duration) bool {
	deleted := e.secret.Version.Deleted
	return time.Since(e.read) < age && (deleted.IsZero() || time.Now().Before(deleted))
}

func newCache(kv *KV, limits CacheLimits) *cache {
	limits = CacheLimits{cmp.Or(limits.Entries, 1000), cmp.Or(limits.MaxAge, 5*time.Minute), cmp.Or(limits.MaxStale, 24*time.Hour)}
	return &cache{kv: kv, limits: limits, entries: map[string]*entry{}}
}

func (c *cache) get(ctx context.Context, path string) (Secret, error) {
	c.mu.RLock()
	if e := c.entries[path]; e != nil && c.connected && e.epoch == c.epoch && e.isYounger(c.limits.MaxAge) {
		defer c.mu.RUnlock()
		return e.secret, e.err
	}
	c.mu.RUnlock()
	c.start.Do(func() {
		go watch{c: c.kv.c, mount: c.kv.mount, onDisconnect: c.disconnect}.follow(c.kv.c.life, c.apply)
	})
	return c.load(ctx, path)
}

func (c *cache) load(ctx context.Context, path string) (Secret, error) {
	c.mu.Lock()
	e, epoch, start := c.entry(path), c.epoch, time.Now()
	fallback, inOutage := c.usable(path, e), time.Since(c.outage) < outagePause
	c.mu.Unlock()

	var secret Secret
	var err error
	limited := ctx
	if fallback {
		var cancel context.CancelFunc
		limited, cancel = context.WithTimeout(ctx, patience)
		defer cancel()
	}
	skipped := fallback && inOutage
	if !skipped {
		secret, err = c.kv.GetVersion(limited, path, 0)
	}

	c.mu.Lock()
	switch {
	case skipped || fallback && isRetryable(err) && ctx.Err() != context.Canceled:
		if !skipped {
			c.outage = time.Now()
		}
		if !c.usable(path, e) { // It has changed meanwhile.
			c.mu.Unlock()
			return c.load(ctx, path)
		}
		secret, err = e.secret, e.err
		secret.Stale = true
	case err == nil || errors.Is(err, ErrNotFound):
		if start.After(e.read) {
			*e = entry{secret, err, start, epoch}
		}
	case !isRetryable(err):
		delete(c.entries, path) // A secret that the server refuses must not return in an outage.
	}
	c.mu.Unlock()
	return secret, err
}

// entry returns the entry of a path. A new one may displace a random other one.
func (c *cache) entry(path string) *entry {
	if c.entries[path] == nil {
		for other := range c.entries {
			if len(c.entries) < c.limits.Entries {
				break
			}
			delete(c.entries, other)
		}
		c.entries[path] = &entry{}
	}
	return c.entries[path]
}

func (c *cache) usable(path string, e *entry) bool {
	return c.entries[path] == e && e.isYounger(c.limits.MaxStale) && c.kv.c.life.Err() == nil
}

func (c *cache) apply(event Event) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if !c.connected || event.Type == EventResync {
		c.epoch++
	}
	c.connected, c.outage = true, time.Time{}
	delete(c.entries, event.Path)
}

func (c *cache) disconnect(*Error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.connected = false
}

// written lets the client see its own write at once. The cache may be nil.
func (c *cache) written(path string, err error) {
	if c == nil {
		return
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	if err == nil {
		delete(c.entries, path)
	} else if e := c.entries[path]; e != nil {
		// The secret may have changed, but its old value remains the fallback in an outage.
		c.entries[path] = &entry{secret: e.secret, err: e.err, read: e.read}
	}
}
