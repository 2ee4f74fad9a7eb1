/** Has the server connect an application, for a client that may share a folder but not write policies. */
import { type Api, SharingError, write } from "../api.ts";
import { described, type Outcome } from "./share.ts";
import type { Wish } from "./share-folder.ts";

interface ServedWish extends Wish {
  readonly method: string;
  readonly mount?: string | undefined;
}

export interface Served extends Outcome {
  readonly credential: Readonly<Partial<Record<"token" | "role_id" | "secret_id", string>>>;
  /** Undefined if the credential has no end. */
  readonly ttlSeconds: number | undefined;
  /** The path of the auth method below `auth/`. */
  readonly mount: string;
}

/** Throws `SharingError` for a method whose role admits clients that the lead names. */
export async function servedCredential(api: Api, wish: ServedWish): Promise<Served> {
  const { folder, name, role, method, ttlSeconds } = wish;
  if (method !== "token" && method !== "approle")
    throw new SharingError("Only an administrator sets up this login. Choose a token or AppRole.");
  const mount = (wish.mount ?? method).replace(/^auth\/|\/$/g, "");
  const steps = [
    `Add ${described({ folder: folder.path, role, to: { kind: "application", id: "", name } })}`,
    method === "token" ? `Create a token for ${name}` : `Create a role for ${name} in auth/${mount}/`,
  ];
  if (wish.plans) return { steps, notes: [], credential: {}, ttlSeconds, mount };
  const body = { credential: method, ...(method === "approle" && { auth_path: mount }), ttl: ttlSeconds ?? 0 };
  const { auth, data, warnings } = await write<{ role_id?: string; secret_id?: string; ttl: number }>(
    api,
    `sys/shares/${folder.path}${role}:application:${name}`,
    body,
  );
  const { role_id = "", secret_id = "", ttl = 0 } = data ?? {};
  const credential = auth ? { token: auth.client_token } : { role_id, secret_id };
  return { steps, notes: warnings ?? [], credential, ttlSeconds: ttl || undefined, mount };
}
