// Routes that show what the host has given to the plugin, and the special kinds of routes and responses.

package main

import (
	"context"
	"errors"
	"os"

	"github.com/hashicorp/vault/sdk/framework"
	"github.com/hashicorp/vault/sdk/logical"
)

func (b *backend) probePaths() []*framework.Path {
	echoes := handlers{logical.ReadOperation: echo, logical.UpdateOperation: echo}
	return []*framework.Path{
		path("echo", "Returns the request and the environment.", nil, echoes),
		path("admin", "Echoes with sudo.", nil, echoes),
		path("public(/(?P<rest>.+))?", "Echoes without a token.", fields{"rest": text("Any text.")}, echoes),
		path("status", "Describes the instance.", nil, handlers{logical.ReadOperation: b.status}),
		path("system", "Returns what the system view says.", fields{"policy": text("A password policy to use.")},
			handlers{logical.ReadOperation: b.askSystem}),
		path("raw", "Returns a raw response.",
			fields{
				"status":       {Type: framework.TypeInt, Default: 200, Description: "The status code."},
				"content_type": {Type: framework.TypeString, Default: "text/plain", Description: "The content type."},
				"body":         {Type: framework.TypeString, Default: "raw body", Description: "The body."},
			},
			handlers{logical.ReadOperation: raw, logical.UpdateOperation: raw}),
	}
}

func echo(_ context.Context, request *logical.Request, _ *framework.FieldData) (*logical.Response, error) {
	data := object{
		"operation":    request.Operation,
		"path":         request.Path,
		"data":         request.Data,
		"headers":      request.Headers,
		"client_token": request.ClientToken,
		"accessor":     request.ClientTokenAccessor,
		"display_name": request.DisplayName,
		"entity_id":    request.EntityID,
		"mount_point":  request.MountPoint,
		"environment":  os.Environ(),
	}
	if request.Connection != nil {
		data["remote_address"] = request.Connection.RemoteAddr
	}
	return reply(data, nil)
}

func (b *backend) status(ctx context.Context, _ *logical.Request, _ *framework.FieldData) (*logical.Response, error) {
	ticks, ticksError := b.count(ctx, "ticks")
	periodic, periodicError := b.count(ctx, "periodic")
	return reply(object{
		"pid":          os.Getpid(),
		"args":         os.Args[1:],
		"backend_uuid": b.config.BackendUUID,
		"options":      b.config.Config,
		"ticks":        ticks,
		"periodic":     periodic,
	}, errors.Join(ticksError, periodicError))
}

func (b *backend) askSystem(ctx context.Context, request *logical.Request, data *framework.FieldData) (*logical.Response, error) {
	system := b.System()
	answers := object{"default_ttl": system.DefaultLeaseTTL().Seconds(), "max_ttl": system.MaxLeaseTTL().Seconds()}
	var entityError, groupsError, passwordError error
	if request.EntityID != "" {
		answers["entity"], entityError = system.EntityInfo(request.EntityID)
		answers["groups"], groupsError = system.GroupsForEntity(request.EntityID)
	}
	if policy := data.Get("policy").(string); policy != "" {
		answers["password"], passwordError = system.GeneratePasswordFromPolicy(ctx, policy)
	}
	return reply(answers, errors.Join(entityError, groupsError, passwordError))
}

func raw(_ context.Context, _ *logical.Request, data *framework.FieldData) (*logical.Response, error) {
	return reply(object{
		logical.HTTPStatusCode:  data.Get("status"),
		logical.HTTPContentType: data.Get("content_type"),
		logical.HTTPRawBody:     []byte(data.Get("body").(string)),
	}, nil)
}
