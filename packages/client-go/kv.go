package strongroom

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"strings"
	"time"

	"google.golang.org/protobuf/types/known/timestamppb"

	"strongroom/internal/pb"
)

// KV is a mount of the KV engine, version 2.
type KV struct {
	c     *Client
	rpc   pb.KvServiceClient
	mount string
	cache *cache // Nil without WithCache.
}

// A Secret is one version of a secret.
type Secret struct {
	Data    Data    // The secret's keys and values.
	Version Version // The number, times and state of this version.
	Stale   bool    // The cache has served it while the cluster was unavailable.
}

// LogValue implements [slog.LogValuer].
func (s Secret) LogValue() slog.Value { return printed(s) }

// A Version describes one version of a secret.
type Version struct {
	Number    uint64    // Counts from 1.
	Created   time.Time // When it was written.
	Deleted   time.Time // When it was or will be deleted; zero for never.
	Destroyed bool      // Its data was removed permanently.
}

// Metadata describes a secret without its data.
type Metadata struct {
	CurrentVersion uint64            // The number of the newest version.
	Versions       []Version         // In ascending order.
	Custom         map[string]string // The texts that users have attached to the secret.
}

// A Result is what [KV.GetMany] has found at one path.
type Result struct {
	Path   string // The path as it was requested.
	Secret Secret // The newest version, unless Err is set.
	Err    error  // The error that [KV.Get] would have returned.
}

// LogValue implements [slog.LogValuer].
func (r Result) LogValue() slog.Value { return printed(r) }

// A Write is one secret of [KV.PutMany].
type Write struct {
	Path string  // The secret's path below the mount.
	Data any     // The new contents, as for [KV.Put].
	CAS  *uint64 // If set, as the version of [KV.CheckAndSet].
}

// KV returns the engine at a mount, such as "secret". It makes no call.
func (c *Client) KV(mount string) *KV {
	mount = strings.Trim(mount, "/")
	if kv, ok := c.mounts.Load(mount); ok {
		return kv.(*KV)
	}
	kv := &KV{c: c, rpc: pb.NewKvServiceClient(c.rpc()), mount: mount}
	if c.cache != nil {
		kv.cache = newCache(kv, *c.cache)
	}
	shared, _ := c.mounts.LoadOrStore(mount, kv)
	return shared.(*KV)
}

// Format prints the mount. Package fmt would otherwise read the cache without its lock.
func (kv *KV) Format(f fmt.State, _ rune) { fmt.Fprintf(f, "strongroom.KV(%s)", kv.mount) }

// Get returns the newest version of a secret, from the cache if the client has one. The error is [ErrNotFound] if the
// secret does not exist or is deleted.
func (kv *KV) Get(ctx context.Context, path string) (secret Secret, err error) {
	if kv.cache != nil {
		secret, err = kv.cache.get(ctx, path)
	} else {
		secret, err = kv.GetVersion(ctx, path, 0)
	}
	kv.report(path, secret, err)
	return secret, err
}

// GetVersion reads one version from the cluster, or with 0 the newest. A consumer does not report it.
func (kv *KV) GetVersion(ctx context.Context, path string, version uint64) (Secret, error) {
	response, err := kv.rpc.Get(ctx, &pb.GetRequest{Mount: kv.mount, Path: path, Version: &version})
	if err != nil {
		return Secret{}, err
	}
	return kv.secretOf(path, response)
}

// GetMany reads up to 1,000 secrets from the cluster, as they were at one moment. Each of them fails alone.
func (kv *KV) GetMany(ctx context.Context, paths ...string) ([]Result, error) {
	results, err := kv.getMany(ctx, paths)
	for _, result := range results {
		kv.report(result.Path, result.Secret, result.Err)
	}
	return results, err
}

func (kv *KV) getMany(ctx context.Context, paths []string) ([]Result, error) {
	if len(paths) == 0 {
		return nil, nil
	}
	response, err := kv.rpc.GetMany(ctx, &pb.GetManyRequest{Mount: kv.mount, Paths: paths})
	var results []Result
	for _, r := range response.GetResults() {
		result := Result{Path: r.Path}
		if result.Secret, result.Err = kv.secretOf(r.Path, r.Secret); r.Error != nil {
			result.Err = refusal(r.Error.Code, "", r.Error.Message, "").about("read", kv.mount+"/data/"+r.Path)
		}
		results = append(results, result)
	}
	return results, err
}

// Put writes a new version. The data is a [Data], JSON in a byte slice, or a value that encoding/json turns into an
// object.
func (kv *KV) Put(ctx context.Context, path string, data any) (Version, error) {
	return kv.put(ctx, path, data, nil)
}

// CheckAndSet is like Put, but fails with [ErrCheckAndSet] unless the secret has the given version. Version 0 means
// that it must not exist.
func (kv *KV) CheckAndSet(ctx context.Context, path string, version uint64, data any) (Version, error) {
	return kv.put(ctx, path, data, &version)
}

func (kv *KV) put(ctx context.Context, path string, data any, cas *uint64) (Version, error) {
	text, err := encode(data)
	if err != nil {
		return Version{}, err
	}
	response, err := kv.rpc.Put(ctx, &pb.PutRequest{Mount: kv.mount, Path: path, Data: text, Cas: cas, RequestId: idempotencyKey()})
	kv.cache.written(path, err)
	return versionOf(response.GetVersion()), err
}

// PutMany writes up to 500 secrets, all or none, and returns their versions in order.
func (kv *KV) PutMany(ctx context.Context, writes ...Write) ([]Version, error) {
	if len(writes) == 0 {
		return nil, nil
	}
	request := &pb.PutManyRequest{Mount: kv.mount, RequestId: idempotencyKey()}
	for _, w := range writes {
		text, err := encode(w.Data)
		if err != nil {
			return nil, err
		}
		request.Writes = append(request.Writes, &pb.SecretWrite{Path: w.Path, Data: text, Cas: w.CAS})
	}
	response, err := kv.rpc.PutMany(ctx, request)
	for _, w := range writes {
		kv.cache.written(w.Path, err)
	}
	return versionsOf(response.GetVersions()), err
}

// Delete deletes the given versions, or else the newest one. They can be restored.
func (kv *KV) Delete(ctx context.Context, path string, versions ...uint64) error {
	_, err := kv.rpc.Delete(ctx, &pb.DeleteRequest{Mount: kv.mount, Path: path, Versions: versions, RequestId: idempotencyKey()})
	kv.cache.written(path, err)
	return err
}

// List returns the names directly below a path. Those of folders end in a slash.
func (kv *KV) List(ctx context.Context, path string) ([]string, error) {
	response, err := kv.rpc.List(ctx, &pb.ListRequest{Mount: kv.mount, Path: path})
	return response.GetKeys(), err
}

// Metadata returns the versions of a secret, including deleted ones.
func (kv *KV) Metadata(ctx context.Context, path string) (Metadata, error) {
	response, err := kv.rpc.GetMetadata(ctx, &pb.GetMetadataRequest{Mount: kv.mount, Path: path})
	return Metadata{response.GetCurrentVersion(), versionsOf(response.GetVersions()), response.GetCustomMetadata()}, err
}

func (kv *KV) report(path string, secret Secret, err error) {
	if r := kv.c.reporter; r != nil && err == nil {
		r.hold(report{Path: kv.mount + "/data/" + path, Version: secret.Version.Number, Time: secret.Version.Created})
	} else if r != nil && errors.Is(err, ErrNotFound) {
		r.release(kv.mount + "/data/" + path)
	}
}

func (kv *KV) secretOf(path string, response *pb.GetResponse) (Secret, error) {
	if response.GetData() == nil {
		return Secret{}, Error{Code: ErrNotFound, Message: "the secret does not exist, or is deleted"}.about("read", kv.mount+"/data/"+path)
	}
	return Secret{Data: dataOf(response.Data), Version: versionOf(response.Version)}, nil
}

func versionOf(v *pb.Version) Version {
	return Version{v.GetNumber(), timeOf(v.GetCreatedTime()), timeOf(v.GetDeletionTime()), v.GetDestroyed()}
}

func versionsOf(list []*pb.Version) (versions []Version) {
	for _, v := range list {
		versions = append(versions, versionOf(v))
	}
	return versions
}

func timeOf(t *timestamppb.Timestamp) time.Time {
	if t == nil {
		return time.Time{}
	}
	return t.AsTime()
}
