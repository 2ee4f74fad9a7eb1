package strongroom

import (
	"context"
	"database/sql/driver"
	"fmt"
)

// Connector returns a connector for [database/sql.OpenDB] that logs in with the current credential. The function open
// returns the driver's own connector for a credential.
//
// After a rotation, the pool drops each old connection when it is idle. Running queries and transactions have the
// overlap to finish. The connection that [database/sql.Conn.Raw] passes has a method Unwrap() driver.Conn.
func (r *Rotating) Connector(open func(Credential) (driver.Connector, error)) driver.Connector {
	return connector{r, open}
}

type connector struct {
	rotating *Rotating
	open     func(Credential) (driver.Connector, error)
}

func (c connector) Driver() driver.Driver {
	if inner, err := c.open(c.rotating.Current()); err == nil {
		return inner.Driver()
	}
	return nil
}

func (c connector) Connect(ctx context.Context) (driver.Conn, error) {
	credential := c.rotating.Checked(ctx)
	inner, err := c.open(credential)
	if err != nil {
		return nil, err
	}
	opened, err := inner.Connect(ctx)
	if err != nil {
		return nil, err
	}
	if modern, ok := opened.(contextConn); ok {
		return &conn{modern, c.rotating, credential}, nil
	}
	opened.Close()
	return nil, fmt.Errorf("strongroom: the driver's %T does not support contexts", opened)
}

type contextConn interface {
	driver.Conn
	driver.ConnBeginTx
	driver.ConnPrepareContext
}

// A conn becomes invalid with the next rotation. It forwards the optional interfaces of the driver's connection.
type conn struct {
	contextConn
	rotating   *Rotating
	credential Credential
}

func (c *conn) Unwrap() driver.Conn { return c.contextConn }

func (c *conn) IsValid() bool {
	inner, ok := c.contextConn.(driver.Validator)
	return c.credential == c.rotating.Current() && (!ok || inner.IsValid())
}

func (c *conn) ResetSession(ctx context.Context) error {
	if c.credential != c.rotating.Current() {
		return driver.ErrBadConn
	}
	if inner, ok := c.contextConn.(driver.SessionResetter); ok {
		return inner.ResetSession(ctx)
	}
	return nil
}

func (c *conn) Ping(ctx context.Context) error {
	if inner, ok := c.contextConn.(driver.Pinger); ok {
		return inner.Ping(ctx)
	}
	return nil
}

func (c *conn) ExecContext(ctx context.Context, query string, args []driver.NamedValue) (driver.Result, error) {
	if inner, ok := c.contextConn.(driver.ExecerContext); ok {
		return inner.ExecContext(ctx, query, args)
	}
	return nil, driver.ErrSkip
}

func (c *conn) QueryContext(ctx context.Context, query string, args []driver.NamedValue) (driver.Rows, error) {
	if inner, ok := c.contextConn.(driver.QueryerContext); ok {
		return inner.QueryContext(ctx, query, args)
	}
	return nil, driver.ErrSkip
}

func (c *conn) CheckNamedValue(value *driver.NamedValue) error {
	if inner, ok := c.contextConn.(driver.NamedValueChecker); ok {
		return inner.CheckNamedValue(value)
	}
	return driver.ErrSkip
}
