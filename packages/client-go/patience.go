package strongroom

import (
	"bytes"
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"io"
	"net"
	"sync"
	"time"

	"google.golang.org/grpc/credentials"
)

const (
	// The longest wait for a new connection without a sign of life.
	connectLimit = 5 * time.Second
	// No sign of life makes a client wait longer.
	longestWait = time.Minute
)

// The kernel accepts connections even for a node that hangs. Only a running node answers a knock, an empty ClientHello,
// and it does so ahead of the handshakes that wait. Its answer is the TLS warning user_canceled.
var (
	knockRecord = []byte{0x16, 3, 1, 0, 4, 1, 0, 0, 0}
	busyRecord  = []byte{0x15, 3, 3, 0, 2, 1, 90}
)

// knock reports whether the listener answers that handshakes wait.
func knock(ctx context.Context, address string) bool {
	conn, err := new(net.Dialer).DialContext(ctx, "tcp", address)
	if err != nil {
		return false
	}
	defer conn.Close()
	defer context.AfterFunc(ctx, func() { conn.Close() })()
	answer := make([]byte, len(busyRecord))
	if _, err = conn.Write(knockRecord); err == nil {
		_, err = io.ReadFull(conn, answer)
	}
	return err == nil && bytes.Equal(answer, busyRecord)
}

// whileAlive calls giveUp when the limit has passed, unless it is stopped. After half of the limit it asks for a sign of
// life, with which the limit begins again, up to the longest time. Each question gets at least the time of an answer,
// even beyond the limit, and the first one is asked early to leave room for that.
func whileAlive(limit, answer, longest time.Duration, isAlive func(context.Context) bool, giveUp func()) (stop func()) {
	ctx, cancel := context.WithTimeout(context.Background(), longest)
	// Most work ends before the first question, and then costs no goroutine.
	pause := min(limit/2, max(limit/3, limit-answer))
	first := time.AfterFunc(min(pause, longest), func() {
		for alive := true; alive; alive = alive && sleep(ctx, pause) {
			asking, done := context.WithTimeout(ctx, max(limit-pause, answer))
			if alive = isAlive(asking); !alive {
				<-asking.Done()
			}
			done()
			limit = max(limit, connectLimit)
			pause = limit / 2
		}
		if ctx.Err() != context.Canceled {
			giveUp()
		}
	})
	return func() { first.Stop(); cancel() }
}

var errUntrusted = errors.New("the node is not trusted")

// patientCredentials limit the time until a new connection's first bytes of HTTP/2, unless its node answers knocks.
type patientCredentials struct {
	credentials.TransportCredentials
	current func() credentials.TransportCredentials // Each handshake trusts the CAs that are then in their file.
}

func (p patientCredentials) ClientHandshake(ctx context.Context, authority string, raw net.Conn) (net.Conn, credentials.AuthInfo, error) {
	isAlive := func(ctx context.Context) bool { return knock(ctx, raw.RemoteAddr().String()) }
	stop := whileAlive(connectLimit, 0, longestWait, isAlive, func() { raw.SetDeadline(time.Now()) })
	conn, info, err := p.current().ClientHandshake(ctx, authority, raw)
	if err != nil {
		stop()
		if _, ok := errors.AsType[*tls.CertificateVerificationError](err); ok {
			err = fmt.Errorf("%w: %w", errUntrusted, err)
		}
		return nil, nil, err
	}
	return &awaitedConn{conn, sync.OnceFunc(stop)}, info, nil
}

type awaitedConn struct {
	net.Conn
	onRead func()
}

func (c *awaitedConn) Read(p []byte) (int, error) {
	defer c.onRead()
	return c.Conn.Read(p)
}
