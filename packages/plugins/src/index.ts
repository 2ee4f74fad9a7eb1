/** Runs the plugins of Vault and OpenBao: programs that speak gRPC on a socket. A server loads this package at its first plugin. */
export {};
