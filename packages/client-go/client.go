// Package strongroom is the client library of Strongroom. It talks gRPC to the nodes of a cluster, fails over between
// them, and keeps its token and its leases valid.
//
// Create one [Client] and share it. All types are safe for concurrent use. A call whose context has no deadline ends
// after the time of [WithTimeout].
package strongroom

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"strings"
	"sync"
	"sync/atomic"
	"time"
)

// A Client is a connection to a cluster.
type Client struct {
	members  members
	leases   leaseWatch
	sender   sender
	timeout  time.Duration
	log      *slog.Logger
	cache    *CacheLimits
	token    *keeper[token]
	refusals refusals
	wrapped  wrappedSecretID
	reporter *reporter // Nil without WithConsumer.
	mounts   sync.Map  // Holds one *KV for each mount, because it owns the mount's cache.

	life context.Context // Ends with Close.
	end  context.CancelFunc
}

// New returns a client, and logs in if [WithAuth] is given. With one address, it waits up to a second for the list of
// members. The context limits only these steps. Settings without an option come from the variables of the strongroom
// command, such as VAULT_ADDR, VAULT_CACERT and VAULT_TOKEN.
func New(ctx context.Context, options ...Option) (*Client, error) {
	s, err := newSettings(options)
	if err != nil {
		return nil, err
	}
	c := &Client{sender: sender{namespace: s.namespace}, timeout: s.timeout, log: s.log, cache: s.cache}
	c.life, c.end = context.WithCancel(context.Background())
	c.leases.c, c.leases.held = c, map[string]*heldLease{}
	if s.instance != "" {
		c.reporter = newReporter(c, s.host, s.instance)
		c.sender.consumer = c.reporter.header()
	}
	if err := c.open(ctx, s); err != nil {
		c.Close()
		return nil, err
	}
	return c, nil
}

func (c *Client) open(ctx context.Context, s *settings) error {
	if err := c.members.open(c.life, s); err != nil {
		return err
	}
	var readsFile atomic.Bool
	c.token = newKeeper(c.life, c.log, "token", func(ctx context.Context) (grant[token], error) {
		if s.auth == nil {
			return s.givenToken()
		}
		return s.auth.logIn(context.WithValue(ctx, fileNotice{}, &readsFile), c)
	})
	if err := c.token.start(ctx); err != nil {
		return err
	}
	if source, ok := s.auth.(Token); ok && readsFile.Load() {
		go c.followToken(Source(source))
	}
	if s.discovers && c.token.get().text != "" {
		c.discover(ctx)
	}
	c.reporter.start()
	return nil
}

// Close ends calls, watches and renewals. It revokes nothing. A consumer first reports that it has stopped, which
// takes two seconds at most.
func (c *Client) Close() error {
	if c.life.Err() != nil {
		return nil
	}
	c.reporter.close()
	c.end()
	var errs []error
	c.members.mu.Lock()
	defer c.members.mu.Unlock()
	for _, n := range c.members.all {
		errs = append(errs, n.close())
	}
	return errors.Join(errs...)
}

// Addresses returns the nodes that calls now use, given or learned, in the order in which they are tried.
func (c *Client) Addresses() []string {
	var addresses []string
	for _, n := range *c.members.usable.Load() {
		addresses = append(addresses, n.address)
	}
	return addresses
}

// Format prints the addresses of the nodes.
func (c *Client) Format(f fmt.State, _ rune) {
	fmt.Fprintf(f, "strongroom.Client(%s)", strings.Join(c.Addresses(), ", "))
}
