package strongroom

import (
	"cmp"
	"crypto/sha256"
	"crypto/tls"
	"crypto/x509"
	"encoding/hex"
	"errors"
	"log/slog"
	"net"
	"net/url"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"time"
	"unicode"
	"unicode/utf8"

	"google.golang.org/grpc/credentials"
	"google.golang.org/grpc/credentials/insecure"
)

// An Option configures a [Client]. It takes precedence over the environment.
type Option func(*settings)

// WithAddresses names the gRPC listeners of the nodes as host:port. The default is STRONGROOM_GRPC_ADDR, or else two
// ports above each URL in VAULT_ADDR.
func WithAddresses(addresses ...string) Option {
	return func(s *settings) { s.addresses = slices.Clone(addresses) }
}

// WithoutDiscovery keeps the client to the given addresses. By default it learns the other members and prefers the
// nearest, unless STRONGROOM_DISABLE_DISCOVERY is true or no given address is a member's own.
func WithoutDiscovery() Option { return func(s *settings) { s.discovers = false } }

// WithTLS replaces the configuration that VAULT_CACERT and the other variables for TLS describe.
func WithTLS(config *tls.Config) Option { return func(s *settings) { s.tls = config } }

// WithoutTLS connects in plain text, which is allowed only for nodes on this machine.
func WithoutTLS() Option { return func(s *settings) { s.plain = true } }

// WithAuth makes the client log in, renew its token, and log in again when the token ends. Without it, the client uses
// VAULT_TOKEN or ~/.vault-token as it is, and reads that file again when its token is refused.
func WithAuth(auth Auth) Option { return func(s *settings) { s.auth = auth } }

// WithNamespace sets the namespace of logins and paths. The default is VAULT_NAMESPACE.
func WithNamespace(namespace string) Option { return func(s *settings) { s.namespace = namespace } }

// WithTimeout limits calls whose context has no deadline, with all their attempts. The default is 10 seconds.
// A call that waits for another system, such as one for a credential, also gets the time that the server may take,
// while its node is healthy.
func WithTimeout(timeout time.Duration) Option { return func(s *settings) { s.timeout = timeout } }

// WithCache makes [KV.Get] serve secrets from memory. One watch for each mount removes those that change.
func WithCache(limits CacheLimits) Option { return func(s *settings) { s.cache = &limits } }

// WithConsumer reports the versions that the program uses, so that "strongroom consumers" lists it. The instance should
// stay the same over a restart, and several processes may share it. An empty host stands for this machine's name.
func WithConsumer(host, instance string) Option {
	return func(s *settings) {
		machine, _ := os.Hostname()
		s.host, s.instance, s.consumer = cmp.Or(host, machine), instance, true
	}
}

// WithLogger receives the failures of background work, such as a renewal. The default is [slog.Default].
func WithLogger(log *slog.Logger) Option { return func(s *settings) { s.log = log } }

type settings struct {
	addresses       []string
	discovers       bool
	tls             *tls.Config
	fingerprint     []byte
	certificate     func() []byte         // Returns the client certificate that is now in its file.
	authorities     func() *x509.CertPool // Returns the CAs that are now in their file or folder.
	plain, consumer bool
	auth            Auth
	token           string
	tokenFile       string // Set if the token is that of the last "strongroom login".
	namespace       string
	timeout         time.Duration
	cache           *CacheLimits
	host, instance  string
	log             *slog.Logger
}

func newSettings(options []Option) (*settings, error) {
	s := &settings{namespace: env("NAMESPACE"), token: env("TOKEN"), timeout: 10 * time.Second, log: slog.Default()}
	s.discovers = !slices.Contains([]string{"1", "t", "true"}, strings.ToLower(os.Getenv("STRONGROOM_DISABLE_DISCOVERY")))
	for _, option := range options {
		option(s)
	}
	if home, err := os.UserHomeDir(); err == nil && s.token == "" && s.auth == nil {
		s.tokenFile = filepath.Join(home, ".vault-token")
	}
	switch {
	case s.timeout <= 0:
		return nil, invalid("the timeout must be positive")
	case !isHeader(s.namespace):
		return nil, invalid("the namespace must be printable ASCII")
	case s.consumer && !(isName(s.host) && isName(s.instance)):
		return nil, invalid("the host and the instance of a consumer must each have 1 to 253 printable characters")
	}
	if err := s.resolveAddresses(); err != nil || s.plain || s.tls != nil {
		return s, err
	}
	return s, s.tlsFromEnv()
}

// givenToken returns the token of a client without a login method. A stored one is read again at each call.
func (s *settings) givenToken() (grant[token], error) {
	if s.tokenFile != "" {
		stored, _ := os.ReadFile(s.tokenFile)
		s.token = cmp.Or(strings.TrimSpace(textOf(stored)), s.token)
	}
	g, err := fixedToken(s.token)
	g.value.fixed = s.tokenFile == ""
	return g, err
}

func (s *settings) resolveAddresses() error {
	offset := 0
	if list := os.Getenv("STRONGROOM_GRPC_ADDR"); len(s.addresses) == 0 && list != "" {
		s.addresses = strings.Split(list, ",")
	} else if len(s.addresses) == 0 {
		s.addresses, offset = strings.Split(cmp.Or(env("ADDR"), "127.0.0.1"), ","), 2
		s.plain = s.plain || s.tls == nil && strings.HasPrefix(s.addresses[0], "http://")
	}
	for i, text := range s.addresses {
		if text = strings.TrimSpace(text); !strings.Contains(text, "://") {
			text = "//" + text
		}
		u, err := url.Parse(text)
		if err != nil || u.Hostname() == "" {
			return invalid("address %d is not host:port", i+1)
		}
		port, err := strconv.Atoi(cmp.Or(u.Port(), strconv.Itoa(8202-offset)))
		if err != nil || port < 1 || port+offset > 65535 {
			return invalid("address %d has no valid port", i+1)
		}
		s.addresses[i] = net.JoinHostPort(u.Hostname(), strconv.Itoa(port+offset))
		if s.plain && !isLoopback(u.Hostname()) {
			return invalid("%s is not on this machine, so it needs TLS", s.addresses[i])
		}
	}
	return nil
}

func (s *settings) transport(address string) credentials.TransportCredentials {
	if s.plain {
		return insecure.NewCredentials()
	}
	config := s.tls.Clone()
	if s.authorities != nil {
		config.RootCAs = s.authorities()
	}
	if s.fingerprint != nil {
		host, _, _ := net.SplitHostPort(address)
		config.InsecureSkipVerify = true // VerifyConnection verifies the chain and the name instead.
		config.VerifyConnection = pinnedTo([sha256.Size]byte(s.fingerprint), cmp.Or(config.ServerName, host))
	}
	return credentials.NewTLS(config)
}

func (s *settings) tlsFromEnv() (err error) {
	config := &tls.Config{MinVersion: tls.VersionTLS13, ServerName: env("TLS_SERVER_NAME")}
	s.tls = config
	if cert, key := env("CLIENT_CERT"), env("CLIENT_KEY"); cert != "" || key != "" {
		// Each handshake reads the files, because they may have been renewed.
		pair, err := followed(func() (tls.Certificate, error) { return tls.LoadX509KeyPair(cert, key) })
		if err != nil {
			return invalid("VAULT_CLIENT_CERT and VAULT_CLIENT_KEY cannot be used: %v", err)
		}
		config.GetClientCertificate = func(*tls.CertificateRequestInfo) (*tls.Certificate, error) { return new(pair()), nil }
		s.certificate = func() []byte { return slices.Concat(pair().Certificate...) }
	}
	if text := os.Getenv("STRONGROOM_CA_FINGERPRINT"); text != "" {
		digest, err := hex.DecodeString(strings.ReplaceAll(text, ":", ""))
		if err != nil || len(digest) != sha256.Size {
			return invalid("STRONGROOM_CA_FINGERPRINT must have 64 hexadecimal digits")
		}
		s.fingerprint = digest
		return nil
	}
	if pem := env("CACERT_BYTES"); pem != "" {
		config.RootCAs, err = parseAuthorities([]byte(pem), "VAULT_CACERT_BYTES")
	} else if path := cmp.Or(env("CACERT"), env("CAPATH")); path != "" {
		s.authorities, err = followed(func() (*x509.CertPool, error) { return readAuthorities(path) })
	}
	return err
}

// pinnedTo verifies a chain against its own member with the given SHA-256.
func pinnedTo(digest [sha256.Size]byte, host string) func(tls.ConnectionState) error {
	return func(state tls.ConnectionState) error {
		options := x509.VerifyOptions{DNSName: host, Roots: x509.NewCertPool(), Intermediates: x509.NewCertPool()}
		pinned := false
		for _, cert := range state.PeerCertificates {
			options.Intermediates.AddCert(cert)
			if sha256.Sum256(cert.Raw) == digest {
				options.Roots.AddCert(cert)
				pinned = true
			}
		}
		_, err := state.PeerCertificates[0].Verify(options)
		if !pinned {
			err = errors.New("the certificate is not from the CA with the fingerprint in STRONGROOM_CA_FINGERPRINT")
		}
		if err != nil {
			return &tls.CertificateVerificationError{UnverifiedCertificates: state.PeerCertificates, Err: err}
		}
		return nil
	}
}

func env(name string) string {
	return cmp.Or(os.Getenv("STRONGROOM_"+name), os.Getenv("BAO_"+name), os.Getenv("VAULT_"+name))
}

func isLoopback(host string) bool { return host == "localhost" || net.ParseIP(host).IsLoopback() }

func isHeader(text string) bool {
	return !strings.ContainsFunc(text, func(r rune) bool { return r < ' ' || r > '~' })
}

func isName(text string) bool {
	return text != "" && utf8.RuneCountInString(text) <= 253 &&
		!strings.ContainsFunc(text, func(r rune) bool { return !unicode.IsGraphic(r) })
}
