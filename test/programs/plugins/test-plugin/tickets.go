// Tickets, which are credentials for one use.

package main

import (
	"context"
	"crypto/rand"

	"github.com/hashicorp/vault/sdk/framework"
	"github.com/hashicorp/vault/sdk/logical"
)

func (b *backend) ticketPaths() []*framework.Path {
	return []*framework.Path{
		path("tickets", "Issues a ticket for one use.", nil, handlers{logical.UpdateOperation: b.issueTicket}),
		path("tickets/(?P<ticket>\\w+)", "Uses a ticket.", fields{"ticket": text("The ticket.")},
			handlers{logical.UpdateOperation: b.useTicket}),
	}
}

func (b *backend) issueTicket(ctx context.Context, _ *logical.Request, _ *framework.FieldData) (*logical.Response, error) {
	ticket := rand.Text()
	return reply(object{"ticket": ticket}, b.store(ctx, "tickets/"+ticket, true))
}

func (b *backend) useTicket(ctx context.Context, request *logical.Request, _ *framework.FieldData) (*logical.Response, error) {
	b.lock.Lock()
	defer b.lock.Unlock()
	row, err := load[bool](ctx, b, request.Path)
	if err != nil {
		return nil, err
	}
	if row == nil {
		return logical.ErrorResponse("the ticket is unknown or used"), nil
	}
	return reply(object{"used": true}, request.Storage.Delete(ctx, request.Path))
}
