package strongroom

import (
	"cmp"
	"context"
	"crypto/sha256"
	"encoding/hex"
	"encoding/json/jsontext"
	"io"
	"math/rand/v2"
	"net/url"
	"strconv"
	"strings"
	"sync"
	"time"
)

// A report names the version of one secret that the program uses, or a folder of which it uses all secrets.
type report struct {
	Path     string    `json:"path"`
	Version  uint64    `json:"version,omitzero"`
	Time     time.Time `json:"time,omitzero"`
	Username string    `json:"username,omitzero"`
	Digest   string    `json:"digest,omitzero"`
	Kept     bool      `json:"kept,omitzero"` // The program keeps a value of this version that the secret has lost.
}

// outweighs reports whether r counts in place of another report of its path: the one that is further behind does.
func (r report) outweighs(other report) bool {
	return other.Path == "" || r.Kept && !other.Kept || r.Kept == other.Kept && r.Version < other.Version
}

type reportBody struct {
	Host     string   `json:"host"`
	Instance string   `json:"instance"`
	Process  string   `json:"process,omitzero"`
	Secrets  []report `json:"secrets,omitzero"`
	Folders  []string `json:"folders,omitzero"`
	Released []string `json:"released,omitzero"`
}

// A reporter sends reports to sys/consumer-reports. It passes no failure on, because a cluster that takes no reports
// still serves secrets. A nil reporter does nothing.
type reporter struct {
	c              *Client
	host, instance string
	process        string // Empty for the first process of this name.
	slot           io.Closer
	wake           chan struct{}
	stop           func() // Nil before start.

	// Only the goroutine that sends uses these.
	refresh time.Duration
	gather  time.Duration // The changes of this time share a call. The first report does not wait.
	refused bool          // The cluster takes no reports, so only the next refresh tries again.

	mu   sync.Mutex
	held map[any]map[string]report // By holder and path. The reporter itself holds what calls have returned.
	due  map[string]bool           // The paths whose state the cluster may not know.
}

func newReporter(c *Client, host, instance string) *reporter {
	r := &reporter{c: c, host: host, instance: instance, refresh: 10 * time.Minute}
	r.wake, r.held, r.due = make(chan struct{}, 1), map[any]map[string]report{}, map[string]bool{}
	r.process, r.slot = claimProcessSlot(host, instance)
	return r
}

// header returns the name by which the cluster knows this consumer's reads, or "" if the server would ignore it as too long.
func (r *reporter) header() string {
	name := url.PathEscape(r.host) + "/" + url.PathEscape(r.instance) + "/" + cmp.Or(r.process, "1")
	if len(name) > 1024 {
		return ""
	}
	return name
}

// start needs the client's token.
func (r *reporter) start() {
	if r == nil {
		return
	}
	ctx, cancel := context.WithCancel(r.c.life)
	var running sync.WaitGroup
	running.Go(func() { r.run(ctx) })
	r.stop = sync.OnceFunc(func() {
		cancel()
		running.Wait()
		ctx, cancel := context.WithTimeout(r.c.life, 2*time.Second)
		defer cancel()
		r.send(ctx) // The cluster ignores the withdrawal of a report that it has not got.
		r.repeat()
		r.mu.Lock()
		clear(r.held)
		r.mu.Unlock()
		r.send(ctx)
	})
}

func (r *reporter) hold(secret report) { r.set(secret.Path, secret) }

func (r *reporter) release(path string) { r.set(path, report{}) }

// holdAll replaces all that a holder has reported.
func (r *reporter) holdAll(holder any, reports []report) {
	if r == nil {
		return
	}
	next := map[string]report{}
	for _, each := range reports {
		if each.outweighs(next[each.Path]) {
			next[each.Path] = each
		}
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	for path := range r.held[holder] {
		r.store(holder, path, next[path])
	}
	for path, each := range next {
		r.store(holder, path, each)
	}
}

// close reports that no secret is in use any more.
func (r *reporter) close() {
	if r != nil && r.stop != nil {
		r.stop()
	}
	if r != nil && r.slot != nil {
		r.slot.Close()
	}
}

func (r *reporter) set(path string, secret report) {
	if r == nil {
		return
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	r.store(r, path, secret)
}

// store needs the lock. An empty report releases the path.
func (r *reporter) store(holder any, path string, secret report) {
	if r.held[holder][path] == secret {
		return
	}
	if r.held[holder] == nil {
		r.held[holder] = map[string]report{}
	}
	if r.held[holder][path], r.due[path] = secret, true; secret == (report{}) {
		delete(r.held[holder], path)
	}
	if len(r.held[holder]) == 0 {
		delete(r.held, holder)
	}
	select {
	case r.wake <- struct{}{}:
	default:
	}
}

func (r *reporter) repeat() {
	r.mu.Lock()
	defer r.mu.Unlock()
	for _, reports := range r.held {
		for path := range reports {
			r.due[path] = true
		}
	}
}

func (r *reporter) run(ctx context.Context) {
	// The first refresh comes at a random time, which spreads consumers that have started together.
	refresh, login := time.After(rand.N(r.refresh)), r.c.token.changed.next()
	for {
		select {
		case <-r.wake:
		case <-login: // The previous token may have been unable to report.
			login, r.refused = r.c.token.changed.next(), false
			r.repeat()
		case <-refresh:
			refresh, r.refused = time.After(r.refresh), false
			r.repeat()
		case <-ctx.Done():
			return
		}
		for pause, failures := r.gather, 0; sleep(ctx, pause) && !r.send(ctx); failures++ {
			pause = time.Second + backoff(failures, time.Minute)
		}
	}
}

// send returns false if it should be called again after a pause.
func (r *reporter) send(ctx context.Context) bool {
	for !r.refused && !r.c.token.get().limited {
		paths, body := r.take()
		if len(paths) == 0 {
			break
		}
		response, err := r.c.Write(ctx, "sys/consumer-reports", body)
		if period, _ := strconv.ParseUint(response.Data.Field("refresh_seconds"), 10, 32); period > 0 {
			r.refresh, r.gather = seconds(period), 100*time.Millisecond
			continue
		}
		r.mu.Lock()
		for _, path := range paths {
			r.due[path] = true
		}
		r.mu.Unlock()
		if e, ok := err.(*Error); ok && (e.Retryable() || e.Code == ErrOutcomeUnknown) {
			return false
		}
		r.refused = true
	}
	return true
}

// take removes as many due paths as one call may have.
func (r *reporter) take() (paths []string, body reportBody) {
	r.mu.Lock()
	defer r.mu.Unlock()
	body = reportBody{Host: r.host, Instance: r.instance, Process: r.process}
	for path := range r.due {
		var secret report
		for _, reports := range r.held {
			if each, ok := reports[path]; ok && each.outweighs(secret) {
				secret = each
			}
		}
		switch {
		case secret.Path == "":
			body.Released = append(body.Released, path)
		case strings.HasSuffix(path, "/"):
			body.Folders = append(body.Folders, path)
		default:
			body.Secrets = append(body.Secrets, secret)
		}
		delete(r.due, path)
		if paths = append(paths, path); len(paths) == 256 {
			break
		}
	}
	return paths, body
}

// digest returns the SHA-256 of a password as a JSON string, spelt as in RFC 8785.
func digest(password string) string {
	quoted, _ := jsontext.AppendQuote(nil, password) // A string of protobuf is UTF-8.
	sum := sha256.Sum256(quoted)
	return hex.EncodeToString(sum[:])
}
