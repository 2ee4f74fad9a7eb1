package strongroom

import (
	"cmp"
	"context"
)

// AppRole logs in with a role ID and, unless SecretID is nil, a secret ID.
type AppRole struct {
	RoleID   string // Selects the role.
	SecretID Source // Each login reads it again.
	Mount    string // The method's path below auth/. The default is its type.
}

// AppRoleOptions are other sources of the two IDs, for [AppRole.With].
type AppRoleOptions struct {
	RoleIDSource Source   // Replaces RoleID. Each login reads it again.
	WrappedBy    string   // SecretID is a wrapping token that was created at this path, such as auth/approle/role/app/secret-id.
	_            struct{} // Forces keyed literals, so that fields can be added.
}

// With returns this login with further settings.
func (a AppRole) With(options AppRoleOptions) Auth { return appRoleLogin{a, options} }

type appRoleLogin struct {
	AppRole
	AppRoleOptions
}

func (a AppRole) logIn(ctx context.Context, c *Client) (grant[token], error) {
	return a.With(AppRoleOptions{}).logIn(ctx, c)
}

func (a appRoleLogin) logIn(ctx context.Context, c *Client) (_ grant[token], err error) {
	if a.RoleIDSource != nil {
		if a.RoleID, err = c.readSource(ctx, a.RoleIDSource); err != nil {
			return grant[token]{}, err
		}
	}
	if a.WrappedBy != "" {
		if err := c.wrapped.open(ctx, c, a); err != nil {
			return grant[token]{}, err
		}
		a.SecretID = Text(c.wrapped.secretID.Reveal())
	}
	return c.logInAt(ctx, cmp.Or(a.Mount, "approle"), map[string]string{"role_id": a.RoleID}, "secret_id", a.SecretID)
}

// A wrapping token works once, so its secret ID is remembered for later logins. The gate of the token's keeper guards it.
type wrappedSecretID struct {
	token, secretID Sensitive
	refusals        refusals
}

func (w *wrappedSecretID) open(ctx context.Context, c *Client, a appRoleLogin) error {
	text, err := c.readSource(ctx, a.SecretID)
	if err != nil || text == w.token.Reveal() {
		return err
	}
	if _, err := fixedToken(text); err != nil {
		return err
	}
	return w.refusals.attempt(text, Data{}, func() error {
		found, err := c.postLogin(ctx, "", "sys/wrapping/lookup", map[string]string{"token": text})
		if err != nil {
			return err
		}
		if found.Data.Field("creation_path") != a.WrappedBy {
			return unexpected("the wrapping token was not created at %s, so it is not used", a.WrappedBy)
		}
		opened, err := c.postLogin(ctx, text, "sys/wrapping/unwrap", map[string]string{})
		if err == nil {
			w.token, w.secretID = sensitive(text), sensitive(opened.Data.Field("secret_id"))
		}
		return err
	})
}
