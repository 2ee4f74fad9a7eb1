package strongroom

import (
	"context"
	"slices"
	"time"
)

// A discovery keeps a client's members current. sys/health needs no token and has a digest of the list, so the audited
// list is read only when it has changed.
type discovery struct {
	c           *Client
	digest      string
	behindProxy bool
}

// run closes listed after the first attempt to read the list, and returns when the client is closed.
func (d *discovery) run(listed chan<- struct{}) {
	life, members := d.c.life, &d.c.members
	d.list()
	close(listed)
	// The first round measures the distances, which a program that ends at once does not need.
	for rounds, settled := 0, false; !d.behindProxy; rounds++ {
		failed := members.failed.next()
		// Failing calls cause a round in this time at most, so that clients add little to an overload.
		if !sleep(life, backoff(rounds+6, 10*time.Second)) {
			return
		}
		if rounds > 0 {
			pause := backoff(rounds+6, time.Minute)
			if settled {
				pause = time.Minute
			}
			select {
			case <-time.After(pause):
				if settled {
					rounds = 0
				}
			case <-failed:
			case <-life.Done():
				return
			}
		}
		if settled && members.rests() {
			continue
		}
		// Trials would add to the load of a node that is too busy to answer.
		complete, unanswered := d.list()
		busy := unanswered && members.hasStream()
		settled = !busy && members.measure() && complete
	}
}

// list reports whether there is nothing more to learn, and whether a node has not answered. If no node in use serves,
// both are false.
func (d *discovery) list() (complete, unanswered bool) {
	members := &d.c.members
	// A node with a stream needs no new connection. If it is slow, a fleet must not connect to the others as well.
	nodes := slices.Clone(*members.usable.Load())
	slices.SortStableFunc(nodes, func(a, b *member) int { return int(b.streams.Load() - a.streams.Load()) })
	for _, n := range nodes {
		h := members.probe(d.c.life, n, true)
		if h == nil && n.streams.Load() > 0 {
			return false, true
		}
		if !h.serves() || n.needsProof() {
			continue
		}
		if h.Digest == d.digest {
			return true, false
		}
		isMember, err := members.learnFrom(n, d.c.token.get().text)
		if err == nil {
			d.digest, d.behindProxy = h.Digest, !isMember
		}
		return err == nil, err != nil
	}
	return false, false
}

// discover begins to learn the members. A client with one address depends on that node until it has the list, so it
// waits a moment for that.
func (c *Client) discover(ctx context.Context) {
	listed := make(chan struct{})
	go (&discovery{c: c}).run(listed)
	if len(*c.members.given.Load()) == 1 {
		select {
		case <-listed:
		case <-time.After(min(patience, c.timeout)):
		case <-ctx.Done():
		}
	}
}
