package strongroom

import (
	"context"
	"math"
	"time"

	"strongroom/internal/pb"
)

// A Lease is the lifetime of a dynamic secret.
type Lease struct {
	ID        string        // Names the lease in renewals and revocations.
	TTL       time.Duration // The time that was left when the server responded.
	Renewable bool          // A renewal can extend the lease.
}

// LookupLease returns the remaining lifetime of a lease.
func (c *Client) LookupLease(ctx context.Context, id string) (Lease, error) {
	response, err := pb.NewLeaseServiceClient(c.rpc()).LookupLease(ctx, &pb.LookupLeaseRequest{LeaseId: id})
	return leaseOf(response.GetLease()), err
}

// RenewLease sets the lifetime from now, up to the maximum TTL. Zero stands for the original lifetime.
func (c *Client) RenewLease(ctx context.Context, id string, ttl time.Duration) (Lease, error) {
	request := &pb.RenewLeaseRequest{LeaseId: id, IncrementSeconds: wholeSeconds(ttl)}
	response, err := pb.NewLeaseServiceClient(c.rpc()).RenewLease(ctx, request)
	return leaseOf(response.GetLease()), err
}

// RevokeLease returns when the lease's credential is removed. An unknown lease counts as revoked.
func (c *Client) RevokeLease(ctx context.Context, id string) error {
	_, err := pb.NewLeaseServiceClient(c.rpc()).RevokeLease(ctx, &pb.RevokeLeaseRequest{LeaseId: id})
	return err
}

func leaseOf(lease *pb.Lease) Lease {
	return Lease{lease.GetId(), seconds(lease.GetTtlSeconds()), lease.GetRenewable()}
}

func wholeSeconds(d time.Duration) uint32 {
	return uint32(min(max(0, math.Ceil(d.Seconds())), math.MaxUint32))
}
