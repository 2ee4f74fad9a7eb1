package strongroom

import (
	"bytes"
	"cmp"
	"context"
	"encoding/binary"
	"errors"
	"os"
	"strings"
	"sync/atomic"
	"time"
	"unicode/utf16"

	"strongroom/internal/pb"
)

// A Source returns a credential. Each login calls it again.
type Source func(context.Context) (string, error)

// Text is the source of a fixed credential.
func Text(text string) Source {
	return func(context.Context) (string, error) { return text, nil }
}

// File is the source of a credential in a file, without the line break at its end.
func File(path string) Source {
	return func(ctx context.Context) (string, error) {
		if isFile, ok := ctx.Value(fileNotice{}).(*atomic.Bool); ok {
			isFile.Store(true)
		}
		data, err := os.ReadFile(path)
		return strings.TrimRight(textOf(data), "\r\n"), err
	}
}

// fileNotice is the key of a flag in a context, by which a Source shows that it reads a file. Other sources may be too
// costly to poll.
type fileNotice struct{}

// textOf decodes a file as editors and shells save it: UTF-8, or UTF-16 with a byte-order mark.
func textOf(data []byte) string {
	var order binary.ByteOrder = binary.LittleEndian
	if bytes.HasPrefix(data, []byte{0xfe, 0xff}) {
		order = binary.BigEndian
	} else if !bytes.HasPrefix(data, []byte{0xff, 0xfe}) {
		return strings.TrimPrefix(string(data), "\ufeff")
	}
	var units []uint16
	for rest := data[2:]; len(rest) >= 2; rest = rest[2:] {
		units = append(units, order.Uint16(rest))
	}
	return string(utf16.Decode(units))
}

// Auth is a login method, for [WithAuth]. The Mount of a method is its path below auth/, and by default its name in
// lower case. Use [Login] for a method that this package lacks.
type Auth interface {
	logIn(context.Context, *Client) (grant[token], error)
}

// Token renews an existing token, and reads the source again when the token ends. Token(File(path)) follows the file
// of an agent, and adopts a new token there within two seconds.
type Token Source

// GitHub logs in with a token of GitHub.
type GitHub struct {
	Token Source // Each login reads it again.
	Mount string // The method's path below auth/. The default is its type.
}

// Kubernetes logs in as a service account, by default that of the pod.
type Kubernetes struct {
	Role  string // The role to log in with.
	JWT   Source // The service account's token. The default is the pod's.
	Mount string // The method's path below auth/. The default is its type.
}

// JWT logs in with a JSON Web Token.
type JWT struct {
	Role  string // The role to log in with.
	JWT   Source // The token. Each login reads it again.
	Mount string // The method's path below auth/. The default is its type.
}

// Cert logs in with the client certificate of the TLS configuration. Name optionally selects a certificate role.
type Cert struct {
	Name  string // The certificate role. By default the server chooses one that matches.
	Mount string // The method's path below auth/. The default is its type.
}

// Login returns the path and the body of any login request, such as "auth/userpass/login/ada".
type Login func(context.Context) (path string, body any, err error)

func (a GitHub) logIn(ctx context.Context, c *Client) (grant[token], error) {
	return c.logInAt(ctx, cmp.Or(a.Mount, "github"), map[string]string{}, "token", a.Token)
}

func (a Kubernetes) logIn(ctx context.Context, c *Client) (grant[token], error) {
	if a.JWT == nil {
		a.JWT = File("/var/run/secrets/kubernetes.io/serviceaccount/token")
	}
	return JWT{Role: a.Role, JWT: a.JWT, Mount: cmp.Or(a.Mount, "kubernetes")}.logIn(ctx, c)
}

func (a JWT) logIn(ctx context.Context, c *Client) (grant[token], error) {
	return c.logInAt(ctx, cmp.Or(a.Mount, "jwt"), map[string]string{"role": a.Role}, "jwt", a.JWT)
}

func (a Cert) logIn(ctx context.Context, c *Client) (grant[token], error) {
	return c.logInAt(ctx, cmp.Or(a.Mount, "cert"), map[string]string{"name": a.Name}, "", nil)
}

// logInAt posts the body to a mount. A source that is not nil fills the named field.
func (c *Client) logInAt(ctx context.Context, mount string, body map[string]string, field string, source Source) (grant[token], error) {
	return Login(func(ctx context.Context) (path string, _ any, err error) {
		if source != nil {
			body[field], err = source(ctx)
		}
		return loginPath(mount), body, err
	}).logIn(ctx, c)
}

func (a Login) logIn(ctx context.Context, c *Client) (grant[token], error) {
	limited, cancel := context.WithTimeout(ctx, c.timeout)
	defer cancel()
	path, body, err := a(limited)
	if err != nil {
		return grant[token]{}, unreadable(err)
	}
	return c.logInWith(ctx, path, body)
}

func (c *Client) logInWith(ctx context.Context, path string, body any) (grant[token], error) {
	encoded, err := encode(body)
	if err != nil {
		return grant[token]{}, err
	}
	var response Response
	err = c.refusals.attempt(path, dataOf(encoded), func() (err error) {
		response, err = c.postLogin(ctx, "", path, body)
		return err
	})
	if err != nil {
		return grant[token]{}, err
	}
	var auth struct {
		Token     string `json:"client_token"`
		TTL       uint64 `json:"lease_duration"`
		Renewable bool   `json:"renewable"`
		Uses      int64  `json:"num_uses"`
	}
	if response.Auth.Decode(&auth) != nil || auth.Token == "" {
		return grant[token]{}, unexpected("%s returned no token: it is not a login, or it requires a second factor", path)
	}
	return c.renewable(auth.Token, &pb.TokenInfo{TtlSeconds: auth.TTL, Renewable: auth.Renewable, NumUses: auth.Uses}), nil
}

// postLogin makes a request that is a step of a login.
func (c *Client) postLogin(ctx context.Context, token, path string, body any) (Response, error) {
	response, err := execute(ctx, c.rpcAs(token), pb.Operation_OPERATION_WRITE, path, body, nil)
	if e, ok := errors.AsType[*Error](err); ok && (e.Code == ErrNotCommitted || e.Code == ErrOutcomeUnknown) {
		e.Code = ErrUnavailable // A login whose response is lost only leaves an unused token.
	}
	return response, err
}

func loginPath(mount string) string { return "auth/" + strings.Trim(mount, "/") + "/login" }

func (c *Client) readSource(ctx context.Context, source Source) (string, error) {
	if source == nil {
		return "", invalid("a credential of the login method is nil")
	}
	limited, cancel := context.WithTimeout(ctx, c.timeout)
	defer cancel()
	text, err := source(limited)
	if err != nil {
		return "", unreadable(err)
	}
	return text, nil
}

// followToken adopts each new token in a file, until the client is closed. The previous one is renewed until then.
func (c *Client) followToken(source Source) {
	for sleep(c.life, 2*time.Second) {
		held := c.token.current.Load()
		if text, err := c.readSource(c.life, source); err == nil && text != "" && text != held.value.text {
			c.token.attempt(held)
		}
	}
}

func (a Token) logIn(ctx context.Context, c *Client) (grant[token], error) {
	text, err := c.readSource(ctx, Source(a))
	if err != nil {
		return grant[token]{}, err
	}
	if g, err := fixedToken(text); err != nil {
		return g, err
	}
	var response *pb.LookupSelfResponse
	err = c.refusals.attempt(text, Data{}, func() (err error) {
		response, err = pb.NewTokenServiceClient(c.rpcAs(text)).LookupSelf(ctx, &pb.LookupSelfRequest{})
		return err
	})
	if err != nil {
		return grant[token]{}, err
	}
	g := c.renewable(text, response.Info)
	if response.ExpireTime != nil {
		g.ttl = max(g.ttl, time.Millisecond) // In its last second, a token has the TTL 0.
	}
	return g, nil
}

type token struct {
	text    string
	limited bool // Each request spends one of its uses.
	fixed   bool // No login can replace it.
}

func fixedToken(text string) (grant[token], error) {
	if !isHeader(text) {
		return grant[token]{}, invalid("the token contains a character that no token has")
	}
	return grant[token]{value: token{text: text, fixed: true}}, nil
}

func (c *Client) renewable(text string, info *pb.TokenInfo) grant[token] {
	g := grant[token]{value: token{text: text, limited: info.GetNumUses() != 0}, ttl: seconds(info.GetTtlSeconds())}
	if info.GetRenewable() {
		g.renew = func(ctx context.Context) (time.Duration, error) {
			response, err := pb.NewTokenServiceClient(c.rpcAs(text)).RenewSelf(ctx, &pb.RenewSelfRequest{})
			return seconds(response.GetInfo().GetTtlSeconds()), err
		}
	}
	return g
}

// errNewToken tells the caller of recoverToken to repeat its call.
var errNewToken = errors.New("the token was replaced")

// recoverToken logs in again if the error says that the token has ended. It returns other errors as they are.
func (c *Client) recoverToken(ctx context.Context, used *grant[token], err error) error {
	if used.value.fixed || !isInvalidToken(err) {
		return err
	}
	if err := c.token.replace(ctx, used); err != nil {
		return err
	}
	if c.token.get().text == used.value.text {
		return err
	}
	return errNewToken
}

func unreadable(cause error) error {
	return &Error{Code: ErrOptions, Message: "the login credential cannot be read: " + cause.Error(), cause: cause}
}
