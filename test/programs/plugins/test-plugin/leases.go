// Credentials with leases. A row under issued/ stands for the account in another system.

package main

import (
	"context"
	"crypto/rand"
	"errors"

	"github.com/hashicorp/vault/sdk/framework"
	"github.com/hashicorp/vault/sdk/logical"
)

const credentialType = "credential"

func (b *backend) addLeases() {
	b.Secrets = []*framework.Secret{{Type: credentialType, Renew: b.renewCredential, Revoke: b.revokeCredential}}
	b.Paths = append(b.Paths,
		path("creds/(?P<role>[\\w-]+)", "Issues a credential with a lease.",
			fields{"role": text("Any name."), "ttl": seconds("The lifetime."), "max_ttl": seconds("The longest lifetime.")},
			handlers{logical.ReadOperation: b.issueCredential, logical.UpdateOperation: b.issueCredential}),
		path("issued/?", "Lists the credentials that are not revoked.", nil, handlers{logical.ListOperation: listRows}),
	)
}

func (b *backend) issueCredential(ctx context.Context, _ *logical.Request, data *framework.FieldData) (*logical.Response, error) {
	username := data.Get("role").(string) + "-" + rand.Text()
	if err := b.store(ctx, "issued/"+username, true); err != nil {
		return nil, err
	}
	record("issue " + username)
	response := b.Secret(credentialType).Response(
		object{"username": username, "password": rand.Text()},
		object{"username": username},
	)
	response.Secret.TTL = duration(data, "ttl")
	response.Secret.MaxTTL = duration(data, "max_ttl")
	return response, nil
}

func (b *backend) renewCredential(_ context.Context, request *logical.Request, _ *framework.FieldData) (*logical.Response, error) {
	username, err := leasedUsername(request)
	if err != nil {
		return nil, err
	}
	record("renew " + username)
	return &logical.Response{Secret: request.Secret}, nil
}

func (b *backend) revokeCredential(ctx context.Context, request *logical.Request, _ *framework.FieldData) (*logical.Response, error) {
	username, err := leasedUsername(request)
	if err != nil {
		return nil, err
	}
	record("revoke " + username)
	return nil, request.Storage.Delete(ctx, "issued/"+username)
}

func leasedUsername(request *logical.Request) (string, error) {
	username, isText := request.Secret.InternalData["username"].(string)
	if !isText {
		return "", errors.New("the lease has lost its internal data")
	}
	return username, nil
}
