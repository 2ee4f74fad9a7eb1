// A login by name and password. It gives a user's policies unchecked, also root.

package main

import (
	"context"
	"time"

	"github.com/hashicorp/vault/sdk/framework"
	"github.com/hashicorp/vault/sdk/logical"
)

type userRow struct {
	Password string        `json:"password"`
	Policies []string      `json:"policies"`
	Groups   []string      `json:"groups"`
	TTL      time.Duration `json:"ttl"`
}

func (b *backend) addLogin() {
	b.BackendType = logical.TypeCredential
	b.AuthRenew = b.renewLogin
	b.PathsSpecial.Unauthenticated = append(b.PathsSpecial.Unauthenticated, "login")
	b.Paths = append(b.Paths,
		path("users/?", "Lists the users.", nil, handlers{logical.ListOperation: listRows}),
		path("users/(?P<name>[\\w-]+)", "Stores a user.",
			fields{
				"name":     text("The user's name."),
				"password": {Type: framework.TypeString, Description: "The password.", DisplayAttrs: &framework.DisplayAttributes{Sensitive: true}},
				"policies": {Type: framework.TypeCommaStringSlice, Description: "The policies of the user's tokens."},
				"groups":   {Type: framework.TypeCommaStringSlice, Description: "The user's group aliases."},
				"ttl":      seconds("The lifetime of the user's tokens."),
			},
			handlers{logical.CreateOperation: b.writeUser, logical.UpdateOperation: b.writeUser, logical.DeleteOperation: deleteRow}),
		path("login", "Logs in.", fields{"username": text("The user's name."), "password": text("The password.")},
			handlers{logical.UpdateOperation: b.logIn, logical.AliasLookaheadOperation: nameAlias, logical.ResolveRoleOperation: nameRole}),
	)
}

func (b *backend) writeUser(ctx context.Context, request *logical.Request, data *framework.FieldData) (*logical.Response, error) {
	return nil, b.store(ctx, request.Path, userRow{
		Password: data.Get("password").(string),
		Policies: data.Get("policies").([]string),
		Groups:   data.Get("groups").([]string),
		TTL:      duration(data, "ttl"),
	})
}

func (b *backend) logIn(ctx context.Context, _ *logical.Request, data *framework.FieldData) (*logical.Response, error) {
	name := data.Get("username").(string)
	user, err := load[userRow](ctx, b, "users/"+name)
	if err != nil {
		return nil, err
	}
	if user == nil || user.Password != data.Get("password") {
		return logical.ErrorResponse("invalid username or password"), logical.ErrInvalidCredentials
	}
	auth := &logical.Auth{
		DisplayName:  name,
		Policies:     user.Policies,
		Metadata:     map[string]string{"username": name},
		InternalData: object{"username": name},
		Alias:        &logical.Alias{Name: name},
		LeaseOptions: logical.LeaseOptions{TTL: user.TTL, Renewable: true},
	}
	for _, group := range user.Groups {
		auth.GroupAliases = append(auth.GroupAliases, &logical.Alias{Name: group})
	}
	return &logical.Response{Auth: auth}, nil
}

// renewLogin answers with the user's current policies, so a renewal can also ask for root.
func (b *backend) renewLogin(ctx context.Context, request *logical.Request, _ *framework.FieldData) (*logical.Response, error) {
	name, _ := request.Auth.InternalData["username"].(string)
	user, err := load[userRow](ctx, b, "users/"+name)
	if err != nil {
		return nil, err
	}
	if user == nil {
		return logical.ErrorResponse("the user no longer exists"), nil
	}
	record("renew-login " + name)
	request.Auth.TTL = user.TTL
	request.Auth.Policies = user.Policies
	return &logical.Response{Auth: request.Auth}, nil
}

func nameAlias(_ context.Context, _ *logical.Request, data *framework.FieldData) (*logical.Response, error) {
	return &logical.Response{Auth: &logical.Auth{Alias: &logical.Alias{Name: data.Get("username").(string)}}}, nil
}

func nameRole(_ context.Context, _ *logical.Request, data *framework.FieldData) (*logical.Response, error) {
	return logical.ResolveRoleResponse(data.Get("username").(string))
}
