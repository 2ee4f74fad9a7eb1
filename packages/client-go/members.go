package strongroom

import (
	"cmp"
	"context"
	"encoding/json"
	"math"
	"math/rand/v2"
	"net"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"strongroom/internal/pb"
)

const (
	probeLimit = 2 * time.Second
	// A request that creates a credential leaves its node only after the probes have failed for this long.
	doubtLimit = 3 * probeLimit
	// The pause between two of those probes.
	reprobePause = 500 * time.Millisecond
	// In a longer time without a response, another server could have taken a member's address.
	proofLifetime = 10 * time.Second
	unmeasured    = time.Duration(math.MaxInt64 / 2)
	// The rounds of the discovery that a client leaves out after each one, while it only watches.
	restingRounds = 9
)

// members are the nodes that a client can call: those that it was given, and those that it has learned. A learned
// member gets a token only while it serves, and shows the ID of the cluster that listed it.
type members struct {
	life     context.Context
	settings *settings
	failed   signal
	called   atomic.Bool // A call was made since the last measurement.
	watched  atomic.Bool // A stream was opened. This stays true while that stream is between two nodes.
	// The nodes for a call, and the given ones among them. The first is preferred, and neither list is ever empty.
	usable, given atomic.Pointer[[]*member]

	mu        sync.Mutex
	all       []*member
	clusterID string // Empty until members are learned.
	restsLeft int
}

type member struct {
	*node
	isGiven   bool
	proven    atomic.Pointer[time.Time] // Its last sign that it serves this cluster.
	streams   atomic.Int32              // Open or opening there. Each notices by itself if the node hangs.
	untrusted atomic.Bool               // The log has said that its certificate cannot be verified.

	// The mutex of members guards these.
	distance time.Duration // The time of a round trip. It is unmeasured at first, and after a failure.
	aside    bool          // A learned member that has failed a probe gets no call until it passes one.
	placed   bool          // It has its random place among the others.
	probing  *probe
	recheck  *probe
}

// A probe is a read of sys/health, which calls can share.
type probe struct {
	done   chan struct{}
	health *health // Nil if the node did not respond.
}

type health struct {
	Sealed    *bool  `json:"sealed"`
	HasLeader *bool  `json:"ha_connection_healthy"`
	Damaged   bool   `json:"data_damaged"`
	Unaudited bool   `json:"audit_unavailable"`
	ClusterID string `json:"cluster_id"`
	Digest    string `json:"members_digest"`
}

func (h *health) serves() bool {
	return h != nil && h.Sealed != nil && !*h.Sealed && (h.HasLeader == nil || *h.HasLeader) && !h.Damaged && !h.Unaudited
}

func (m *members) open(life context.Context, s *settings) error {
	m.life, m.settings = life, s
	// A random order spreads clients over the nodes, and those of a failed node over the others.
	for _, i := range rand.Perm(len(s.addresses)) {
		n, err := newNode(life, s.addresses[i], s)
		if err != nil {
			return invalid("%v", err)
		}
		m.all = append(m.all, &member{node: n, isGiven: true, distance: unmeasured})
	}
	m.publish()
	return nil
}

// publish requires the mutex.
func (m *members) publish() {
	m.usable.Store(new(slices.DeleteFunc(slices.Clone(m.all), func(n *member) bool { return n.aside })))
	m.given.Store(new(slices.DeleteFunc(slices.Clone(m.all), func(n *member) bool { return !n.isGiven })))
}

// pick returns the first of the nodes that may get a token, or nil if the context ends before one is found.
func (m *members) pick(ctx context.Context, nodes *atomic.Pointer[[]*member]) *member {
	for ctx.Err() == nil {
		n := (*nodes.Load())[0]
		if !n.needsProof() {
			return n
		}
		m.probe(ctx, n, false)
	}
	return nil
}

// pickPatiently works like pick, but waits for the proof of a node as long as that answers knocks.
func (m *members) pickPatiently(ctx context.Context) *member {
	m.watched.Store(true)
	for ctx.Err() == nil {
		n := (*m.usable.Load())[0]
		if !n.needsProof() {
			return n
		}
		n.streams.Add(1)
		waiting, cancel := context.WithCancel(ctx)
		stop := whileAlive(probeLimit, 0, longestWait, func(ctx context.Context) bool { return knock(ctx, n.address) }, cancel)
		h := n.awaitHealth(waiting, n.node)
		stop()
		cancel()
		n.streams.Add(-1)
		if ctx.Err() == nil {
			m.mu.Lock()
			m.judge(n, h)
			m.mu.Unlock()
		}
	}
	return nil
}

func (n *member) needsProof() bool {
	proven := n.proven.Load()
	return !n.isGiven && (proven == nil || time.Since(*proven) > proofLifetime)
}

// leave prefers all other nodes to one that has failed.
func (m *members) leave(n *member) {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.demote(n, 0)
	m.failed.fire()
}

// leaveQuietly starts no round of the discovery. A client that rests leaves out one more, which could fall into the
// failover.
func (m *members) leaveQuietly(n *member) {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.demote(n, 1)
}

// demote also limits the rounds that the discovery still leaves out. It requires the mutex.
func (m *members) demote(n *member, rests int) {
	n.distance = unmeasured
	n.proven.Store(nil)
	m.restsLeft = min(m.restsLeft, rests)
	if i := slices.Index(m.all, n); i >= 0 {
		m.all = append(slices.Delete(m.all, i, i+1), n)
	}
	m.publish()
}

// judge sets a learned member aside unless it serves. It requires the mutex.
func (m *members) judge(n *member, h *health) {
	if h.serves() && h.ClusterID == m.clusterID {
		n.proven.Store(new(time.Now()))
	} else if m.clusterID != "" {
		n.aside = !n.isGiven
		m.demote(n, 0)
		m.failed.fire()
	}
}

// probe returns the node's health, or nil if it does not respond. It sets a learned member aside unless that serves.
// A routine probe does not judge the silence of a node with a stream, which may only be busy. The context limits only
// the wait.
func (m *members) probe(ctx context.Context, n *member, routine bool) *health {
	m.mu.Lock()
	p := n.probing
	if p == nil {
		p = &probe{done: make(chan struct{})}
		n.probing = p
		go func() {
			defer close(p.done)
			p.health = n.health(n.node)
			m.mu.Lock()
			defer m.mu.Unlock()
			if n.probing = nil; p.health != nil || !routine || n.streams.Load() == 0 {
				m.judge(n, p.health)
			}
		}()
	}
	m.mu.Unlock()
	return p.await(ctx)
}

func (p *probe) await(ctx context.Context) *health {
	select {
	case <-p.done:
		return p.health
	case <-ctx.Done():
		return nil
	}
}

// servesNow asks twice, since the first probe may be a shared one whose time is almost over.
func (m *members) servesNow(ctx context.Context, n *member) bool {
	h := m.probe(ctx, n, false)
	if h == nil && ctx.Err() == nil {
		h = m.probe(ctx, n, false)
	}
	return h.serves()
}

// servesSoon asks until the node serves, or the context ends.
func (m *members) servesSoon(ctx context.Context, n *member) bool {
	for {
		h := m.probe(ctx, n, false)
		if h == nil && ctx.Err() == nil {
			h = m.recheck(n).await(ctx)
		}
		if h.serves() || !sleep(ctx, reprobePause) {
			return h.serves()
		}
	}
}

// recheck reads the health with more time than a probe has, and past the slow calls that may fill the member's
// connection.
func (m *members) recheck(n *member) *probe {
	m.mu.Lock()
	defer m.mu.Unlock()
	if n.recheck != nil {
		return n.recheck
	}
	p := &probe{done: make(chan struct{})}
	n.recheck = p
	go func() {
		defer close(p.done)
		ctx, cancel := context.WithTimeout(m.life, doubtLimit)
		defer cancel()
		if trial, err := newNode(m.life, n.address, m.settings); err == nil {
			p.health = n.awaitHealth(ctx, trial)
			trial.close()
		}
		m.mu.Lock()
		defer m.mu.Unlock()
		n.recheck = nil
	}()
	return p
}

// learnFrom reads the list from a node, and replaces the learned members. It reports false and learns nothing if no
// given address has ever been a member's own: a load balancer or a forwarded port must not be bypassed.
func (m *members) learnFrom(source *member, token string) (bool, error) {
	var body struct {
		Data struct {
			ClusterID string `json:"cluster_id"`
			Members   []struct {
				Address string `json:"grpc_address"`
			}
		}
	}
	ctx, cancel := context.WithTimeout(m.life, probeLimit)
	defer cancel()
	if err := source.read(ctx, "sys/members", token, &body); err != nil {
		return false, err
	}
	listed := map[string]bool{}
	var announced []string
	for _, each := range body.Data.Members {
		announced = append(announced, each.Address)
		if host, _, err := net.SplitHostPort(each.Address); err == nil && (!m.settings.plain || isLoopback(host)) {
			listed[strings.ToLower(each.Address)] = true
		}
	}
	isListed := func(n *member) bool { return listed[strings.ToLower(n.address)] }
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.life.Err() != nil {
		return false, nil
	}
	if m.clusterID == "" && !slices.ContainsFunc(m.all, isListed) {
		if len(announced) > 1 {
			m.settings.log.Warn("strongroom: no members were learned: none of the given addresses is one that the members announce. "+
				"Give one of those, or turn discovery off if this is a load balancer",
				"code", "discovery", "given", m.settings.addresses, "announced", announced)
		}
		return false, nil
	}
	m.all = slices.DeleteFunc(m.all, func(n *member) bool {
		gone := !n.isGiven && (body.Data.ClusterID != m.clusterID || !isListed(n))
		if gone {
			n.close()
		}
		return gone
	})
	for _, n := range m.all {
		delete(listed, strings.ToLower(n.address))
	}
	for address := range listed {
		if n, err := newNode(m.life, address, m.settings); err == nil {
			m.all = append(m.all, &member{node: n, distance: unmeasured})
		}
	}
	m.clusterID = body.Data.ClusterID
	m.publish()
	return true, nil
}

func (m *members) hasStream() bool {
	return slices.ContainsFunc(*m.usable.Load(), func(n *member) bool { return n.streams.Load() > 0 })
}

// onlyWatches reports whether the client watches, makes no calls, and depends on no learned member. It requires the
// mutex.
func (m *members) onlyWatches() bool {
	return !m.called.Load() && m.watched.Load() && len(*m.given.Load()) == len(m.all)
}

// rests reports whether a routine round of the discovery can be left out. A read of the health costs a node as much as
// many bookmarks.
func (m *members) rests() bool {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.restsLeft--
	return m.restsLeft >= 0 && m.onlyWatches()
}

// measure times the nodes that are new or have failed, and puts the nearest first. It reports whether all nodes serve.
func (m *members) measure() bool {
	m.mu.Lock()
	due := slices.DeleteFunc(slices.Clone(m.all), func(n *member) bool { return n.distance != unmeasured })
	clusterID, isAlone := m.clusterID, m.clusterID == "" || len(m.all) == 1
	onlyWatches := m.onlyWatches()
	m.called.Store(false)
	m.restsLeft = restingRounds
	m.mu.Unlock()
	// Each trial costs a handshake, and a client that only watches its given nodes would gain nothing.
	if isAlone || onlyWatches {
		return true
	}
	distances := make([]time.Duration, len(due))
	var running sync.WaitGroup
	for i, n := range due {
		running.Go(func() { distances[i] = m.distanceTo(n, clusterID) })
	}
	running.Wait()

	m.mu.Lock()
	defer m.mu.Unlock()
	for i, n := range due {
		n.distance, n.aside = distances[i], !n.isGiven && distances[i] == unmeasured
	}
	// Each client gives each member a random place once, so that equally near members share the clients.
	isNew := func(n *member) bool { return !n.placed && n.distance != unmeasured }
	order, nearest := slices.DeleteFunc(slices.Clone(m.all), isNew), unmeasured
	for _, n := range m.all {
		if nearest = min(nearest, n.distance); isNew(n) {
			n.placed, order = true, slices.Insert(order, rand.N(len(order)+1), n)
		}
	}
	near := nearest + nearest/2 + 2*time.Millisecond
	slices.SortStableFunc(order, func(a, b *member) int { return cmp.Compare(max(a.distance, near), max(b.distance, near)) })
	m.all = order
	m.publish()
	return !slices.ContainsFunc(order, func(n *member) bool { return n.distance == unmeasured })
}

// distanceTo uses a connection of its own, so that the client keeps no idle socket at each node.
func (m *members) distanceTo(n *member, clusterID string) time.Duration {
	trial, err := newNode(m.life, n.address, m.settings)
	if err != nil {
		return unmeasured
	}
	defer trial.close()
	least := unmeasured
	for range 3 { // The first includes the handshake.
		start := time.Now()
		if h := n.health(trial); !h.serves() || h.ClusterID != clusterID {
			return unmeasured
		}
		least = min(least, time.Since(start))
	}
	return least
}

func (n *member) health(via *node) *health {
	ctx, cancel := context.WithTimeout(n.life, probeLimit)
	defer cancel()
	return n.awaitHealth(ctx, via)
}

// awaitHealth reads the member's health on the given connection. No call would show that the certificate of a learned
// member cannot be verified, so it logs that.
func (n *member) awaitHealth(ctx context.Context, via *node) *health {
	var h health
	err := via.read(ctx, "sys/health", "", &h)
	if err == nil {
		n.untrusted.Store(false)
		return &h
	}
	if failure := via.failure(err, nil, false); failure.Subcode == untrusted && !n.isGiven && !n.untrusted.Swap(true) {
		n.settings.log.Warn("strongroom: the member "+n.address+" is not used", "code", "discovery", "error", failure)
	}
	return nil
}

// read makes one attempt, and decodes the body of the response.
func (n *node) read(ctx context.Context, path, token string, body any) error {
	request := &pb.ExecuteRequest{Operation: pb.Operation_OPERATION_READ, Path: path}
	reply, err := pb.NewLogicalServiceClient(n.connection()).Execute(withHeaders(ctx, token, sender{}), request)
	if err != nil {
		return err
	}
	return json.Unmarshal(reply.Body, body)
}
