package strongroom

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"sync"
	"time"
)

// Rotating is a database credential that the client keeps valid. Give it to a pool with [Rotating.Connector] or
// package pgxauth.
type Rotating struct {
	c       *Client
	keeper  *keeper[Credential]
	end     context.CancelFunc
	path    string         // The path that a consumer reports. Empty for leased users.
	retired sync.WaitGroup // Counts the credentials that are in their overlap.
	closed  bool           // Guarded by the keeper's gate.
}

// Rotating creates a user and renews its lease. It creates the next user before the lease or the client's token ends,
// and after a revocation. The previous lease is revoked after the overlap, unless it expires earlier.
func (d *Database) Rotating(ctx context.Context, role string, overlap time.Duration) (*Rotating, error) {
	c := d.c
	r := d.rotating(role, func(ctx context.Context) (grant[Credential], error) {
		superseded := c.token.changed.next() // A lease ends with the token that requested it.
		// Close waits for this request, so that it can revoke the lease.
		credential, err := d.Credential(context.WithoutCancel(ctx), role)
		g := grant[Credential]{value: credential, ttl: max(credential.Lease.TTL, time.Second), superseded: superseded}
		g.follow = func(ctx context.Context) <-chan struct{} { return c.leases.follow(ctx, credential.Lease.ID) }
		if credential.Lease.Renewable {
			g.renew = func(ctx context.Context) (time.Duration, error) {
				lease, err := c.RenewLease(ctx, credential.Lease.ID, 0)
				return lease.TTL, err
			}
		}
		return g, err
	})
	r.keeper.onChange = func(previous, _ Credential) {
		r.retired.Go(func() {
			if previous.Lease.ID != "" {
				sleep(r.keeper.life, overlap)
				if err := r.revoke(previous); err != nil {
					r.keeper.log.Warn("strongroom: revocation failed, so the lease lasts until it expires", "error", err)
				}
			}
		})
	}
	return r.start(ctx)
}

// RotatingStatic follows the rotations of a static role with a watch. A consumer reports the previous credential until
// the overlap has passed, so a role with two users and wait_for_consumers leaves it valid that long.
func (d *Database) RotatingStatic(ctx context.Context, role string, overlap time.Duration) (*Rotating, error) {
	var rotated signal
	var last Credential
	r := d.rotating(role, func(ctx context.Context) (grant[Credential], error) {
		superseded := rotated.next()
		next, ttl, err := d.StaticCredential(ctx, role)
		if err == nil && (next.Username != last.Username || next.secret() != last.secret()) {
			last = next
		}
		// A keeper acts after two thirds of the TTL. So if the watch fails, it still reads at about each rotation.
		return grant[Credential]{value: last, ttl: min(max(ttl*3/2, 5*time.Second), 5*time.Minute), superseded: superseded}, err
	})
	r.path = d.mount + "/static-creds/" + role
	reported := make(chan struct{})
	close(reported)
	r.keeper.onChange = func(previous, next Credential) {
		before, done := reported, make(chan struct{})
		reported = done
		r.retired.Go(func() {
			defer close(done)
			if previous == (Credential{}) || sleep(r.keeper.life, overlap) {
				<-before
				d.c.reporter.hold(report{Path: r.path, Username: next.Username, Digest: digest(next.secret())})
			}
		})
	}
	first := true // A rotation may lie between the first read and the start of the watch.
	go watch{c: d.c, mount: d.mount, path: role, onDisconnect: func(*Error) { first = true }}.follow(r.keeper.life, func(e Event) {
		if first || e.Type != EventBookmark {
			first = false
			rotated.fire()
		}
	})
	return r.start(ctx)
}

func (d *Database) rotating(role string, acquire func(context.Context) (grant[Credential], error)) *Rotating {
	life, end := context.WithCancel(d.c.life)
	return &Rotating{c: d.c, end: end, keeper: newKeeper(life, d.c.log, d.mount+"/"+role, acquire)}
}

func (r *Rotating) start(ctx context.Context) (*Rotating, error) {
	if err := r.keeper.start(ctx); err != nil {
		r.end()
		go r.Close()
		return nil, err
	}
	return r, nil
}

// Current returns the newest credential without a call.
func (r *Rotating) Current() Credential { return r.keeper.get() }

// Changed returns a channel that is closed at the next rotation. Call it before Current, so that you miss none.
func (r *Rotating) Changed() <-chan struct{} { return r.keeper.changed.next() }

// Rotate creates the next user now. For a static role, it reads the credential again.
func (r *Rotating) Rotate(ctx context.Context) error {
	return r.keeper.replace(ctx, r.keeper.current.Load())
}

// Checked returns the credential for a new connection. It first asks the cluster whether the current one is still
// valid, and replaces it if not. If the cluster does not answer within a second, it returns the current one.
func (r *Rotating) Checked(ctx context.Context) Credential {
	held := r.keeper.current.Load()
	limited, cancel := context.WithTimeout(ctx, patience)
	defer cancel()
	// The keeper's own retries report a replacement that fails here.
	if held.value.Lease.ID == "" {
		r.keeper.replace(limited, held)
	} else if hasEnded(r.c.LookupLease(limited, held.value.Lease.ID)) {
		r.keeper.replace(ctx, held)
	}
	return r.Current()
}

// Close stops the rotation and revokes its leases. Close the pool before it, and the client after it.
func (r *Rotating) Close() error {
	r.end()
	r.keeper.gate <- struct{}{} // Waits for a running replacement, and for another Close.
	defer func() { <-r.keeper.gate }()
	if r.closed {
		return nil
	}
	r.closed = true
	r.retired.Wait()
	if r.path != "" {
		r.c.reporter.release(r.path)
	}
	return r.revoke(r.Current())
}

// Format prints the current user.
func (r *Rotating) Format(f fmt.State, _ rune) {
	fmt.Fprintf(f, "strongroom.Rotating(%s)", r.Current().Username)
}

func (r *Rotating) revoke(credential Credential) error {
	if credential.Lease.ID == "" || r.c.life.Err() != nil {
		return nil
	}
	denial := r.c.RevokeLease(r.c.life, credential.Lease.ID)
	if !errors.Is(denial, ErrPermissionDenied) || isInvalidToken(denial) || !credential.Lease.Renewable {
		return denial
	}
	// The default policy allows no revocation, but a renewal can shorten a lease.
	switch lease, err := r.c.RenewLease(r.c.life, credential.Lease.ID, time.Second); {
	case hasEnded(lease, err):
		return nil
	case errors.Is(err, ErrPermissionDenied):
		return denial
	default:
		return err
	}
}

func (c Credential) secret() string { return cmp.Or(c.Password.Reveal(), c.PrivateKey.Reveal()) }
