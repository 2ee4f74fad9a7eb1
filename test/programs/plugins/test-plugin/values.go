// Stored values with versions, and a counter.

package main

import (
	"context"

	"github.com/hashicorp/vault/sdk/framework"
	"github.com/hashicorp/vault/sdk/logical"
)

type valueRow struct {
	Value   string `json:"value"`
	Version int    `json:"version"`
}

func (b *backend) valuePaths() []*framework.Path {
	return []*framework.Path{
		path("data/(?P<folder>.+/)?", "Lists the keys of a folder.", fields{"folder": text("The folder.")},
			handlers{logical.ListOperation: listRows}),
		path("data/(?P<key>.+)", "Stores a value, and counts its versions.",
			fields{"key": text("The key."), "value": text("The value.")},
			handlers{
				logical.ReadOperation:   b.readValue,
				logical.CreateOperation: b.writeValue,
				logical.UpdateOperation: b.writeValue,
				logical.DeleteOperation: deleteRow,
			}),
		path("counter", "Reads or increments a counter.", nil,
			handlers{logical.ReadOperation: b.readCounter, logical.UpdateOperation: b.incrementCounter}),
	}
}

func (b *backend) readValue(ctx context.Context, request *logical.Request, _ *framework.FieldData) (*logical.Response, error) {
	row, err := load[valueRow](ctx, b, request.Path)
	if row == nil {
		return nil, err
	}
	return reply(object{"value": row.Value, "version": row.Version}, err)
}

func (b *backend) writeValue(ctx context.Context, request *logical.Request, data *framework.FieldData) (*logical.Response, error) {
	row := valueRow{Value: data.Get("value").(string), Version: 1}
	if row.Value == "" {
		return logical.ErrorResponse("the value is missing"), nil
	}
	b.lock.Lock()
	defer b.lock.Unlock()
	previous, err := load[valueRow](ctx, b, request.Path)
	if err != nil {
		return nil, err
	}
	if previous != nil {
		row.Version = previous.Version + 1
	}
	return reply(object{"version": row.Version}, b.store(ctx, request.Path, row))
}

func (b *backend) readCounter(ctx context.Context, _ *logical.Request, _ *framework.FieldData) (*logical.Response, error) {
	count, err := b.count(ctx, "counter")
	return reply(object{"count": count}, err)
}

func (b *backend) incrementCounter(ctx context.Context, _ *logical.Request, _ *framework.FieldData) (*logical.Response, error) {
	count, err := b.increment(ctx, "counter")
	return reply(object{"count": count}, err)
}
