/** The requests that the gRPC methods of the client libraries stand for. The libraries take their waits and their errors' words from them. */

interface MethodRoute {
  readonly operation: "read" | "list" | "watch" | "write" | "delete";
  /** A name in braces is a field of the method's request. A star stands for several secrets. */
  readonly path: string;
}

export const METHOD_ROUTES: Readonly<Record<string, MethodRoute>> = {
  "strongroom.v1.DatabaseService/GenerateCredentials": { operation: "read", path: "{mount}/creds/{role}" },
  "strongroom.v1.DatabaseService/GetStaticCredentials": { operation: "read", path: "{mount}/static-creds/{role}" },
  "strongroom.v1.KvService/Delete": { operation: "delete", path: "{mount}/data/{path}" },
  "strongroom.v1.KvService/Get": { operation: "read", path: "{mount}/data/{path}" },
  "strongroom.v1.KvService/GetMany": { operation: "read", path: "{mount}/data/*" },
  "strongroom.v1.KvService/GetMetadata": { operation: "read", path: "{mount}/metadata/{path}" },
  "strongroom.v1.KvService/List": { operation: "list", path: "{mount}/metadata/{path}" },
  "strongroom.v1.KvService/Put": { operation: "write", path: "{mount}/data/{path}" },
  "strongroom.v1.KvService/PutMany": { operation: "write", path: "{mount}/data/*" },
  "strongroom.v1.LeaseService/LookupLease": { operation: "write", path: "sys/leases/lookup" },
  "strongroom.v1.LeaseService/RenewLease": { operation: "write", path: "sys/leases/renew" },
  "strongroom.v1.LeaseService/RevokeLease": { operation: "write", path: "sys/leases/revoke" },
  "strongroom.v1.LogicalService/Download": { operation: "read", path: "{path}" },
  "strongroom.v1.SysService/SealStatus": { operation: "read", path: "sys/seal-status" },
  "strongroom.v1.SysService/Status": { operation: "read", path: "sys/health" },
  "strongroom.v1.SysService/Unseal": { operation: "write", path: "sys/unseal" },
  "strongroom.v1.TokenService/CreateToken": { operation: "write", path: "auth/token/create/{role}" },
  "strongroom.v1.TokenService/LookupSelf": { operation: "read", path: "auth/token/lookup-self" },
  "strongroom.v1.TokenService/RenewSelf": { operation: "write", path: "auth/token/renew-self" },
  "strongroom.v1.TokenService/RevokeSelf": { operation: "write", path: "auth/token/revoke-self" },
  "strongroom.v1.TransitService/Decrypt": { operation: "write", path: "{mount}/decrypt/{key}" },
  "strongroom.v1.TransitService/Encrypt": { operation: "write", path: "{mount}/encrypt/{key}" },
  "strongroom.v1.TransitService/Hmac": { operation: "write", path: "{mount}/hmac/{key}" },
  "strongroom.v1.TransitService/Rewrap": { operation: "write", path: "{mount}/rewrap/{key}" },
  "strongroom.v1.TransitService/Sign": { operation: "write", path: "{mount}/sign/{key}" },
  "strongroom.v1.TransitService/Verify": { operation: "write", path: "{mount}/verify/{key}" },
  "strongroom.v1.WatchService/Watch": { operation: "watch", path: "{mount}/data/{path}" },
};
