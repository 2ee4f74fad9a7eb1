package strongroom

import (
	"cmp"
	"context"
)

// Userpass logs in with a password that the cluster stores.
type Userpass struct {
	Username string // The name to log in with.
	Password Source // Each login reads it again.
	Mount    string // The method's path below auth/. The default is its type.
}

// LDAP logs in with the password of a directory's user.
type LDAP Userpass

// Okta logs in with the password of a user of Okta.
type Okta Userpass

// RADIUS logs in with a password that a RADIUS server checks.
type RADIUS Userpass

func (a Userpass) logIn(ctx context.Context, c *Client) (grant[token], error) {
	return a.logInAs(ctx, c, "userpass")
}

func (a LDAP) logIn(ctx context.Context, c *Client) (grant[token], error) {
	return Userpass(a).logInAs(ctx, c, "ldap")
}

func (a Okta) logIn(ctx context.Context, c *Client) (grant[token], error) {
	return Userpass(a).logInAs(ctx, c, "okta")
}

func (a RADIUS) logIn(ctx context.Context, c *Client) (grant[token], error) {
	return Userpass(a).logInAs(ctx, c, "radius")
}

func (a Userpass) logInAs(ctx context.Context, c *Client, method string) (grant[token], error) {
	password, err := c.readSource(ctx, a.Password)
	if err != nil {
		return grant[token]{}, err
	}
	return c.logInWith(ctx, loginPath(cmp.Or(a.Mount, method))+"/"+a.Username, map[string]string{"password": password})
}
