// Package pgxauth makes a pool of pgx log in with a rotating credential.
package pgxauth

import (
	"context"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgxpool"

	"strongroom"
)

// Configure adds hooks to a pool's configuration, and keeps those that it has. New connections log in with the current
// credential. After a rotation, the pool drops each old connection instead of handing it out.
func Configure(config *pgxpool.Config, rotating *strongroom.Rotating) {
	const key = "strongroom.credential"
	beforeConnect, prepare := config.BeforeConnect, config.PrepareConn
	if beforeAcquire := config.BeforeAcquire; prepare == nil && beforeAcquire != nil {
		// pgx ignores this older hook once PrepareConn is set.
		prepare = func(ctx context.Context, conn *pgx.Conn) (bool, error) { return beforeAcquire(ctx, conn), nil }
	}

	config.BeforeConnect = func(ctx context.Context, conn *pgx.ConnConfig) error {
		credential := rotating.Checked(ctx)
		conn.User, conn.Password = credential.Username, credential.Password.Reveal()
		if beforeConnect != nil {
			return beforeConnect(ctx, conn)
		}
		return nil
	}

	config.PrepareConn = func(ctx context.Context, conn *pgx.Conn) (bool, error) {
		// Config makes a deep copy, so the connection remembers the credential with which it was last compared.
		if current, data := rotating.Current(), conn.PgConn().CustomData(); data[key] != current {
			if login := conn.Config(); login.User != current.Username || login.Password != current.Password.Reveal() {
				return false, nil
			}
			data[key] = current
		}
		if prepare != nil {
			return prepare(ctx, conn)
		}
		return true, nil
	}
}
