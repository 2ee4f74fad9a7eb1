// The rows of a mount, as JSON.

package main

import (
	"context"
	"encoding/json"

	"github.com/hashicorp/vault/sdk/framework"
	"github.com/hashicorp/vault/sdk/logical"
)

// load returns nil for an absent row.
func load[Row any](ctx context.Context, b *backend, key string) (*Row, error) {
	entry, err := b.config.StorageView.Get(ctx, key)
	if entry == nil || err != nil {
		return nil, err
	}
	row := new(Row)
	// DecodeJSON would take a count that begins with 4 for LZ4.
	return row, json.Unmarshal(entry.Value, row)
}

func (b *backend) store(ctx context.Context, key string, row any) error {
	entry, err := logical.StorageEntryJSON(key, row)
	if err != nil {
		return err
	}
	return b.config.StorageView.Put(ctx, entry)
}

// countKey begins with the mount's UUID, as the keys of Vault's KV plugin do. With another UUID, every count reads as 0.
func (b *backend) countKey(name string) string {
	return b.config.BackendUUID + "/" + name
}

func (b *backend) count(ctx context.Context, name string) (int, error) {
	count, err := load[int](ctx, b, b.countKey(name))
	if count == nil {
		return 0, err
	}
	return *count, err
}

func (b *backend) increment(ctx context.Context, name string) (int, error) {
	b.lock.Lock()
	defer b.lock.Unlock()
	count, err := b.count(ctx, name)
	if err != nil {
		return 0, err
	}
	return count + 1, b.store(ctx, b.countKey(name), count+1)
}

func listRows(ctx context.Context, request *logical.Request, _ *framework.FieldData) (*logical.Response, error) {
	keys, err := request.Storage.List(ctx, request.Path)
	return logical.ListResponse(keys), err
}

func deleteRow(ctx context.Context, request *logical.Request, _ *framework.FieldData) (*logical.Response, error) {
	return nil, request.Storage.Delete(ctx, request.Path)
}
