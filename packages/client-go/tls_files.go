package strongroom

import (
	"crypto/x509"
	"os"
	"path/filepath"
	"sync"
)

// followed returns a function that loads files again at each call. While another program replaces them, they can be
// missing or unusable, and it returns their last good content. The error is that of the first load.
func followed[T any](load func() (T, error)) (func() T, error) {
	var mu sync.Mutex
	last, err := load()
	return func() T {
		mu.Lock()
		defer mu.Unlock()
		if next, err := load(); err == nil {
			last = next
		}
		return last
	}, err
}

// readAuthorities reads the CA certificates in a file, or in the files of a folder.
func readAuthorities(path string) (*x509.CertPool, error) {
	var pem []byte
	files, _ := filepath.Glob(filepath.Join(path, "*"))
	for _, file := range append(files, path) {
		data, _ := os.ReadFile(file)
		pem = append(append(pem, data...), '\n')
	}
	return parseAuthorities(pem, path)
}

func parseAuthorities(pem []byte, source string) (*x509.CertPool, error) {
	pool := x509.NewCertPool()
	if !pool.AppendCertsFromPEM(pem) {
		return nil, invalid("no CA certificate can be read from %s", source)
	}
	return pool, nil
}
