package strongroom

import (
	"context"
	"fmt"
	"log/slog"
	"strings"
	"time"

	"strongroom/internal/pb"
)

// Database is a mount of the database engine.
type Database struct {
	c     *Client
	rpc   pb.DatabaseServiceClient
	mount string
}

// A Credential is the login of a database user. The role's credential type determines which fields are set. Values
// from one [Rotating] are equal exactly if no rotation lies between them.
type Credential struct {
	Username    string    // The name of the database user.
	Password    Sensitive // The user's password.
	PrivateKey  Sensitive // In PEM.
	Certificate string    // In PEM.
	Lease       Lease     // As it was issued. A static role has none.
}

// LogValue implements [slog.LogValuer].
func (c Credential) LogValue() slog.Value { return printed(c) }

// Database returns the engine at a mount, such as "database". It makes no call.
func (c *Client) Database(mount string) *Database {
	return &Database{c, pb.NewDatabaseServiceClient(c.rpc()), strings.Trim(mount, "/")}
}

// Format prints the mount.
func (d *Database) Format(f fmt.State, _ rune) { fmt.Fprintf(f, "strongroom.Database(%s)", d.mount) }

// Credential creates a user for a short job. Its lease is not renewed; [Database.Rotating] does that.
func (d *Database) Credential(ctx context.Context, role string) (Credential, error) {
	response, err := d.rpc.GenerateCredentials(ctx, &pb.GenerateCredentialsRequest{Mount: d.mount, Role: role})
	return credentialOf(response.GetCredentials(), response.GetLease()), err
}

// StaticCredential returns the current login of a static role, and the time until its next rotation. A consumer does
// not report it; [Database.RotatingStatic] does that.
func (d *Database) StaticCredential(ctx context.Context, role string) (Credential, time.Duration, error) {
	response, err := d.rpc.GetStaticCredentials(ctx, &pb.GetStaticCredentialsRequest{Mount: d.mount, Role: role})
	return credentialOf(response.GetCredentials(), nil), seconds(response.GetTtlSeconds()), err
}

func credentialOf(c *pb.DatabaseCredentials, lease *pb.Lease) Credential {
	return Credential{c.GetUsername(), sensitive(c.GetPassword()), sensitive(c.GetPrivateKey()), c.GetClientCertificate(), leaseOf(lease)}
}
