package strongroom

import (
	"context"
	"errors"
	"path"
	"slices"
	"strings"
)

// A folderSecret is one version of a secret in a folder of settings.
type folderSecret struct {
	path    string            // Begins with the mount.
	name    string            // The path below the mount.
	data    map[string]string // The text of each key's value.
	version Version
}

// A folder has its secrets, or the error with which the cluster has refused it.
type folder struct {
	secrets []*folderSecret
	err     error
}

const (
	maxFolderSecrets = 1000 // The limit of one GetMany.
	maxFolderReads   = 10
)

// readFolders reads all secrets of some folders as they were at one moment. A list is not part of the state that getMany
// reads. So the folders are listed again afterwards, and a name that is new repeats the read.
func (kv *KV) readFolders(ctx context.Context, names []string) (map[string]folder, error) {
	paths, _, err := kv.listFolders(ctx, names)
	if err != nil {
		return nil, err
	}
	for range maxFolderReads {
		if len(paths) > maxFolderSecrets {
			return nil, unusable("The folders have over %d secrets, which cannot be read as one state.", maxFolderSecrets)
		}
		results, err := kv.getMany(ctx, paths)
		if err != nil {
			return nil, err
		}
		listed, folders, err := kv.listFolders(ctx, names)
		if err != nil {
			return nil, err
		}
		if !slices.ContainsFunc(listed, func(name string) bool { return !slices.Contains(paths, name) }) {
			return folders, kv.fill(folders, results)
		}
		paths = listed
	}
	return nil, &Error{Code: ErrUnavailable, Message: "the folders gained secrets during each read"}
}

// listFolders returns the sorted paths of the secrets, and the folders without their secrets. Subfolders are left out:
// they are often alternatives, such as dev and prod.
func (kv *KV) listFolders(ctx context.Context, names []string) ([]string, map[string]folder, error) {
	var paths []string
	folders := map[string]folder{}
	for _, name := range names {
		keys, err := kv.List(ctx, name)
		if isRetryable(err) {
			return nil, nil, err
		}
		folders[name] = folder{err: err}
		for _, key := range keys {
			if !strings.HasSuffix(key, "/") {
				paths = append(paths, name+key)
			}
		}
	}
	slices.Sort(paths)
	return slices.Compact(paths), folders, nil
}

// fill adds each result to its folder. It returns an error that may pass, because that concerns the whole state.
func (kv *KV) fill(folders map[string]folder, results []Result) error {
	for _, r := range results {
		name, _ := path.Split(r.Path)
		f := folders[name]
		switch {
		case isRetryable(r.Err):
			return r.Err
		case f.err != nil || errors.Is(r.Err, ErrNotFound): // A deleted secret is still listed.
		case r.Err != nil:
			f.err = r.Err
		default:
			secret := &folderSecret{path: kv.mount + "/" + r.Path, name: r.Path, version: r.Secret.Version}
			secret.data, f.err = textsOf(r.Secret.Data)
			f.secrets = append(f.secrets, secret)
		}
		folders[name] = f
	}
	return nil
}
