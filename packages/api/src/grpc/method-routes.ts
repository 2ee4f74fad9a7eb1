/** The requests behind the methods that may wait for another system. The libraries give a method the time of its request. */
export const METHOD_ROUTES: Readonly<Record<string, { readonly isWrite: boolean; readonly path: string }>> = {
  "strongroom.v1.DatabaseService/GenerateCredentials": { isWrite: false, path: "MOUNT/creds/ROLE" },
  "strongroom.v1.LeaseService/RenewLease": { isWrite: true, path: "sys/leases/renew" },
  "strongroom.v1.LeaseService/RevokeLease": { isWrite: true, path: "sys/leases/revoke" },
  "strongroom.v1.TokenService/RenewSelf": { isWrite: true, path: "auth/token/renew-self" },
};
