/** Explains a key that its block does not have. */
import { MACHINE_LOGINS } from "@strongroom/delivery";
import { nearest } from "@strongroom/runtime";

/** The keys of each block, by paths such as `auto_auth.method`. The top level has the empty path. */
export type KeysByBlock = ReadonlyMap<string, ReadonlySet<string>>;

/** Has every kind of block. Reading it shows which keys the readers ask for, so no second list of keys exists. */
export const ALL_BLOCKS: string = `
vault { retry {} }
auto_auth {
  ${[...MACHINE_LOGINS, "token_file"].map((type) => `method "${type}" {}`).join("\n")}
  sink "file" {}
}
template { exec {} http {} signal {} wait {} }
env_template "NAME" {}
exec {}
listener "tcp" {}
listener "unix" {}
cache { persist "file" {} persist "kubernetes" {} }`;

/** Keys that published configurations have, and that Vault ignores. */
const IGNORED_BY_VAULT: Readonly<Record<string, string>> = {
  "auto_auth.method.name": "remove it, or name the method's path with mount_path",
  "auto_auth.method.config.role_id": "write the role ID to a file, and give role_id_file_path",
  "auto_auth.method.config.secret_id": "write the secret ID to a file, and give secret_id_file_path",
  "vault.retry.backoff": "remove it. min_backoff in auto_auth.method sets the pause after a failed login",
};

/** Returns the end of the message, with its separator. It is empty if nothing is known. */
export function hintFor({ block, key }: { readonly block: string; readonly key: string }, known: KeysByBlock): string {
  const advice = IGNORED_BY_VAULT[`${block}.${key}`];
  if (advice !== undefined) return `: ${advice}`;
  const homes = [...known].filter(([, keys]) => keys.has(key)).map(([path]) => path);
  if (homes.includes(block)) return ": it belongs to another type";
  if (homes.length > 0)
    return `: it belongs ${homes.map((path) => (path ? `in ${path}` : "at the top level")).join(" or ")}`;
  const similar = nearest(key, [...(known.get(block) ?? [])]);
  return similar === undefined ? "" : `: did you mean ${similar}?`;
}
