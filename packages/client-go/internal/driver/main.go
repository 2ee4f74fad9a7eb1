// The driver makes the calls of the scenarios in test/services/clients/libraries. It reads one command a line as JSON, runs
// the commands concurrently, and prints one reply for each. library.ts there describes them.
package main

import (
	"context"
	"database/sql"
	"database/sql/driver"
	"encoding/json"
	"errors"
	"fmt"
	"log/slog"
	"os"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/jackc/pgx/v5/pgxpool"
	"github.com/jackc/pgx/v5/stdlib"

	"strongroom"
	"strongroom/awsauth"
	"strongroom/pgxauth"
)

type command struct {
	ID                                         int
	Op, Client, Path, To, JSON, Role, Consumer string
	Kind, URL, SQL                             string
	Paths                                      []string
	CAS                                        *uint64
	Version                                    uint64
	Env                                        map[string]string
	Login                                      struct{ Method, Role, Secret, File, Account, Endpoint, RoleFile, WrappedBy, Region, HeaderValue string }
	Options                                    strongroom.SettingsOptions
	Cache, Static, Stays                       bool
	TimeoutMs, OverlapMs                       time.Duration
}

type state struct {
	client   *strongroom.Client
	rotating *strongroom.Rotating
	query    func(text string, result *string) error
	endPool  func()

	mu     sync.Mutex
	events []any
	loaded *loaded
}

var (
	ctx     = context.Background()
	clients sync.Map
	environ sync.Mutex
)

func main() {
	var output sync.Mutex
	for decoder := json.NewDecoder(os.Stdin); ; {
		var c command
		if decoder.Decode(&c) != nil {
			return
		}
		go func() {
			s, _ := clients.LoadOrStore(c.Client, &state{})
			result, err := s.(*state).run(c)
			reply := map[string]any{"id": c.ID, "result": result}
			if err != nil {
				reply = map[string]any{"id": c.ID, "error": map[string]any{"code": codeOf(err), "message": err.Error()}}
			}
			output.Lock()
			defer output.Unlock()
			json.NewEncoder(os.Stdout).Encode(reply)
		}()
	}
}

func setPort(client *strongroom.Client, kv *strongroom.KV, c command) error {
	var body struct {
		Data map[string]any `json:"data"`
	}
	var err error
	switch c.Kind {
	case "read":
		response, failure := client.Read(ctx, "secret/data/"+c.Path)
		err = errors.Join(failure, response.Data.Decode(&body))
	case "get":
		secret, failure := kv.Get(ctx, c.Path)
		err = errors.Join(failure, secret.Data.Decode(&body.Data))
	default:
		results, failure := kv.GetMany(ctx, c.Path)
		if failure != nil {
			return failure
		}
		err = results[0].Secret.Data.Decode(&body.Data)
	}
	if err != nil {
		return err
	}
	body.Data["port"] = c.JSON
	switch c.Kind {
	case "read":
		_, err = client.Write(ctx, "secret/data/"+c.Path, body)
	case "get":
		_, err = kv.Put(ctx, c.Path, body.Data)
	default:
		_, err = kv.PutMany(ctx, strongroom.Write{Path: c.Path, Data: body.Data})
	}
	return err
}

func codeOf(err error) string {
	if e, ok := errors.AsType[*strongroom.Error](err); ok {
		return string(e.Code)
	}
	return "untyped"
}

func (s *state) run(c command) (_ any, err error) {
	if c.Op == "connect" {
		s.client, err = connect(c)
		return nil, err
	}
	kv, db := s.client.KV("secret"), s.client.Database("database")
	switch c.Op {
	case "close":
		return nil, s.client.Close()
	case "addresses":
		return s.client.Addresses(), nil
	case "getVersion":
		_, err := kv.GetVersion(ctx, c.Path, c.Version)
		return nil, err
	case "get":
		secret, err := kv.Get(ctx, c.Path)
		return map[string]any{"json": secret.Data.Reveal(), "version": secret.Version.Number, "stale": secret.Stale}, err
	case "getMany":
		results, err := kv.GetMany(ctx, c.Paths...)
		var found []any
		for _, r := range results {
			if found = append(found, r.Secret.Version.Number); r.Err != nil {
				found[len(found)-1] = codeOf(r.Err)
			}
		}
		return found, err
	case "put":
		if c.CAS != nil {
			version, err := kv.CheckAndSet(ctx, c.Path, *c.CAS, []byte(c.JSON))
			return version.Number, err
		}
		version, err := kv.Put(ctx, c.Path, []byte(c.JSON))
		return version.Number, err
	case "putMany":
		var writes []strongroom.Write
		for _, path := range c.Paths {
			writes = append(writes, strongroom.Write{Path: path, Data: []byte(c.JSON), CAS: c.CAS})
		}
		versions, err := kv.PutMany(ctx, writes...)
		var numbers []uint64
		for _, v := range versions {
			numbers = append(numbers, v.Number)
		}
		return numbers, err
	case "copy":
		var data map[string]any
		secret, err := kv.Get(ctx, c.Path)
		err = errors.Join(err, secret.Data.Decode(&data))
		_, failure := kv.Put(ctx, c.To, data)
		return nil, errors.Join(err, failure)
	case "setPort":
		return nil, setPort(s.client, kv, c)
	case "delete":
		return nil, kv.Delete(ctx, c.Path)
	case "list":
		return kv.List(ctx, c.Path)
	case "versions":
		metadata, err := kv.Metadata(ctx, c.Path)
		return len(metadata.Versions), err
	case "read":
		response, err := s.client.Read(ctx, c.Path)
		return json.RawMessage(response.Data.Reveal()), err
	case "write":
		_, err := s.client.Write(ctx, c.Path, []byte(c.JSON))
		return nil, err
	case "patch":
		_, err := s.client.Patch(ctx, c.Path, []byte(c.JSON))
		return nil, err
	case "remove":
		return nil, s.client.Delete(ctx, c.Path)
	case "keys":
		keys, err := s.client.List(ctx, c.Path)
		return append([]string{}, keys...), err
	case "transit":
		return transit(s.client.TransitKey("transit", c.Path), []byte(c.JSON))
	case "watch":
		go s.watch(kv, c.Path)
		return nil, nil
	case "events":
		s.mu.Lock()
		defer s.mu.Unlock()
		return append([]any{}, s.events...), nil
	case "load":
		l, err := load(kv, c)
		s.mu.Lock()
		defer s.mu.Unlock()
		s.loaded = l
		return nil, err
	case "settings", "unload":
		s.mu.Lock()
		defer s.mu.Unlock()
		if c.Op == "unload" {
			return nil, s.loaded.settings.Close()
		}
		return s.loaded.describe(), nil
	case "lease":
		credential, err := db.Credential(ctx, c.Role)
		renewed, renewal := s.client.RenewLease(ctx, credential.Lease.ID, 2*time.Hour)
		found, lookup := s.client.LookupLease(ctx, credential.Lease.ID)
		err = errors.Join(err, renewal, lookup, s.client.RevokeLease(ctx, credential.Lease.ID))
		return map[string]any{"username": credential.Username, "renewed": renewed.TTL.Seconds(), "found": found.TTL.Seconds()}, err
	case "keep":
		keep := db.Rotating
		if c.Static {
			keep = db.RotatingStatic
		}
		s.rotating, err = keep(ctx, c.Role, c.OverlapMs*time.Millisecond)
		return nil, err
	case "credential":
		current := s.rotating.Current()
		return map[string]string{"user": current.Username, "password": current.Password.Reveal(), "lease": current.Lease.ID}, nil
	case "rotate":
		return nil, s.rotating.Rotate(ctx)
	case "release":
		if s.endPool != nil {
			s.endPool()
		}
		return nil, s.rotating.Close()
	case "pool":
		return nil, s.openPool(c)
	case "query":
		var result string
		err := s.query(c.SQL, &result)
		return result, err
	case "print":
		secret, err := kv.Get(ctx, c.Path)
		response, failure := s.client.Read(ctx, "secret/data/"+c.Path)
		var text strings.Builder
		for _, v := range []any{s.client, kv, db, secret, &secret, response, s.rotating, s.rotating.Current()} {
			fmt.Fprintf(&text, "%v %+v %#v %s %+v\n", v, v, v, v, struct{ hidden any }{v})
			slog.New(slog.NewJSONHandler(&text, nil)).Info("", "value", v)
		}
		return text.String(), errors.Join(err, failure)
	}
	return nil, fmt.Errorf("there is no operation %s", c.Op)
}

func connect(c command) (*strongroom.Client, error) {
	environ.Lock()
	defer environ.Unlock()
	for name, value := range c.Env {
		defer os.Setenv(name, os.Getenv(name))
		os.Setenv(name, value)
	}
	login := c.Login
	var source, roleID strongroom.Source
	if login.File != "" {
		source = strongroom.File(login.File)
	} else if login.Secret != "" {
		source = strongroom.Text(login.Secret)
	}
	if login.RoleFile != "" {
		roleID = strongroom.File(login.RoleFile)
	}
	user := strongroom.Userpass{Username: login.Role, Password: source}
	options := []strongroom.Option{
		strongroom.WithTimeout(c.TimeoutMs * time.Millisecond),
		strongroom.WithAuth(map[string]strongroom.Auth{
			"token":      strongroom.Token(source),
			"approle":    strongroom.AppRole{RoleID: login.Role, SecretID: source}.With(strongroom.AppRoleOptions{RoleIDSource: roleID, WrappedBy: login.WrappedBy}),
			"kubernetes": strongroom.Kubernetes{Role: login.Role, JWT: source},
			"jwt":        strongroom.JWT{Role: login.Role, JWT: source},
			"cert":       strongroom.Cert{},
			"gcp":        strongroom.GCP{Role: login.Role, ServiceAccount: login.Account, IAMEndpoint: login.Endpoint}.With(strongroom.GCPOptions{Credentials: source}),
			"azure":      strongroom.Azure{Role: login.Role}.With(strongroom.AzureOptions{FederatedToken: source}),
			"aws":        awsauth.Login(awsauth.Options{Role: login.Role, Region: login.Region, HeaderValue: login.HeaderValue}),
			"github":     strongroom.GitHub{Token: source},
			"userpass":   user,
			"ldap":       strongroom.LDAP(user),
			"okta":       strongroom.Okta(user),
			"radius":     strongroom.RADIUS(user),
		}[login.Method]),
	}
	if c.Stays {
		options = append(options, strongroom.WithoutDiscovery())
	}
	if c.Cache {
		options = append(options, strongroom.WithCache(strongroom.CacheLimits{}))
	}
	if c.Consumer != "" {
		options = append(options, strongroom.WithConsumer("host", c.Consumer))
	}
	return strongroom.New(ctx, options...)
}

func transit(key strongroom.TransitKey, input []byte) (any, error) {
	var errs [8]error
	var ciphertext, signature, hmac string
	var plaintext []byte
	var valid [3]bool
	ciphertext, errs[0] = key.Encrypt(ctx, input)
	ciphertext, errs[1] = key.Rewrap(ctx, ciphertext)
	plaintext, errs[2] = key.Decrypt(ctx, ciphertext)
	signature, errs[3] = key.Sign(ctx, input)
	hmac, errs[4] = key.HMAC(ctx, input)
	valid[0], errs[5] = key.Verify(ctx, input, signature)
	valid[1], errs[6] = key.VerifyHMAC(ctx, input, hmac)
	valid[2], errs[7] = key.Verify(ctx, slices.Concat(input, input), signature)
	return map[string]any{"plaintext": string(plaintext), "valid": valid}, errors.Join(errs[:]...)
}

func (s *state) watch(kv *strongroom.KV, path string) {
	for e, err := range kv.Watch(ctx, path, strongroom.Values()) {
		event := map[string]any{"type": e.Type, "version": e.Version, "json": e.Data.Reveal()}
		if err != nil {
			event["type"] = codeOf(err)
		}
		s.mu.Lock()
		s.events = append(s.events, event)
		s.mu.Unlock()
	}
}

func (s *state) openPool(c command) error {
	config, err := pgxpool.ParseConfig(c.URL)
	if err != nil {
		return err
	}
	if c.Kind == "pgx" {
		pgxauth.Configure(config, s.rotating)
		pool, err := pgxpool.NewWithConfig(ctx, config)
		s.query = func(text string, result *string) error { return pool.QueryRow(ctx, text).Scan(result) }
		s.endPool = pool.Close
		return err
	}
	db := sql.OpenDB(s.rotating.Connector(func(credential strongroom.Credential) (driver.Connector, error) {
		login := *config.ConnConfig.Copy()
		login.User, login.Password = credential.Username, credential.Password.Reveal()
		return stdlib.GetConnector(login), nil
	}))
	s.query = func(text string, result *string) error { return db.QueryRowContext(ctx, text).Scan(result) }
	s.endPool = func() { db.Close() }
	return nil
}
