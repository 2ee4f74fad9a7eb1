package strongroom

import (
	"context"
	"fmt"

	"strongroom/internal/pb"
)

// A TransitKey is a key of the transit engine. Set its fields before you share it.
type TransitKey struct {
	Context            []byte // Required for a derived key.
	AssociatedData     []byte // Authenticated, but not encrypted.
	Version            uint32 // The version that encrypts and signs. The default is the latest.
	HashAlgorithm      string // The default is "sha2-256".
	SignatureAlgorithm string // For RSA keys: "pss" (default) or "pkcs1v15".
	Prehashed          bool   // The input of Sign and Verify is already a hash.

	rpc         pb.TransitServiceClient
	mount, name string
}

// TransitKey returns a key of the engine at a mount, such as "transit". It makes no call.
func (c *Client) TransitKey(mount, name string) TransitKey {
	return TransitKey{rpc: pb.NewTransitServiceClient(c.rpc()), mount: mount, name: name}
}

// Format prints the mount and the name.
func (k TransitKey) Format(f fmt.State, _ rune) {
	fmt.Fprintf(f, "strongroom.TransitKey(%s/%s)", k.mount, k.name)
}

// Encrypt returns a ciphertext that names the key's version.
func (k TransitKey) Encrypt(ctx context.Context, plaintext []byte) (string, error) {
	response, err := k.rpc.Encrypt(ctx, &pb.EncryptRequest{
		Mount: k.mount, Key: k.name, Plaintext: plaintext, Context: k.Context, AssociatedData: k.AssociatedData, KeyVersion: k.Version,
	})
	return response.GetCiphertext(), err
}

// Decrypt returns the plaintext of a ciphertext.
func (k TransitKey) Decrypt(ctx context.Context, ciphertext string) ([]byte, error) {
	response, err := k.rpc.Decrypt(ctx, &pb.DecryptRequest{
		Mount: k.mount, Key: k.name, Ciphertext: ciphertext, Context: k.Context, AssociatedData: k.AssociatedData,
	})
	return response.GetPlaintext(), err
}

// Rewrap encrypts a ciphertext's data with another version of the key, without revealing it.
func (k TransitKey) Rewrap(ctx context.Context, ciphertext string) (string, error) {
	response, err := k.rpc.Rewrap(ctx, &pb.RewrapRequest{
		Mount: k.mount, Key: k.name, Ciphertext: ciphertext, Context: k.Context, AssociatedData: k.AssociatedData, KeyVersion: k.Version,
	})
	return response.GetCiphertext(), err
}

// Sign returns the signature of the input.
func (k TransitKey) Sign(ctx context.Context, input []byte) (string, error) {
	response, err := k.rpc.Sign(ctx, &pb.SignRequest{Mount: k.mount, Key: k.name, Input: input, Options: k.options(), KeyVersion: k.Version})
	return response.GetSignature(), err
}

// Verify reports whether the signature is valid for the input.
func (k TransitKey) Verify(ctx context.Context, input []byte, signature string) (bool, error) {
	return k.verify(ctx, &pb.VerifyRequest{Input: input, Proof: &pb.VerifyRequest_Signature{Signature: signature}})
}

// HMAC returns the HMAC of the input.
func (k TransitKey) HMAC(ctx context.Context, input []byte) (string, error) {
	response, err := k.rpc.Hmac(ctx, &pb.HmacRequest{Mount: k.mount, Key: k.name, Input: input, HashAlgorithm: k.HashAlgorithm, KeyVersion: k.Version})
	return response.GetHmac(), err
}

// VerifyHMAC reports whether the HMAC is valid for the input.
func (k TransitKey) VerifyHMAC(ctx context.Context, input []byte, hmac string) (bool, error) {
	return k.verify(ctx, &pb.VerifyRequest{Input: input, Proof: &pb.VerifyRequest_Hmac{Hmac: hmac}})
}

func (k TransitKey) verify(ctx context.Context, request *pb.VerifyRequest) (bool, error) {
	request.Mount, request.Key, request.Options = k.mount, k.name, k.options()
	response, err := k.rpc.Verify(ctx, request)
	return response.GetValid(), err
}

func (k TransitKey) options() *pb.SignatureOptions {
	return &pb.SignatureOptions{HashAlgorithm: k.HashAlgorithm, SignatureAlgorithm: k.SignatureAlgorithm, Prehashed: k.Prehashed, Context: k.Context}
}
