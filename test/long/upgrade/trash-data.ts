/** Deleted objects of each kind that leaves rows in place, and what has ended with a deletion although its object is back. */
import { eventually } from "@strongroom/runtime/testing";
import type { RequestAnswer } from "../../quick/releases/answers.ts";
import type { Writer } from "./writer.ts";

const PLAINTEXT = "b3JkZXI=";
const PASSWORD = { password: "remembered" };
const CONFIG = "sys/trash/config";

export const restore = (path: string): RequestAnswer => ({ path: `sys/trash/restore/${path}`, body: {} });
const holds = (path: string, password: string) => ({ path, returns: { data: { data: { password } } } });

export async function storeTrashData(writer: Writer): Promise<void> {
  await storeTimes(writer);
  await storeSecrets(writer);
  await storeMounts(writer);
  await storeAuthorities(writer);
  await storeLogins(writer);
  await storeGroup(writer);
}

/** Deletes the objects, and expects the trash to list them. */
export async function discard(writer: Writer, ...paths: readonly string[]): Promise<void> {
  for (const path of paths) {
    await writer.delete(path);
    writer.keep(`sys/trash/entries/${path}`);
    writer.expect("lasting", { path: `sys/trash/entries/${path}`, returns: { data: { entries: [{}] } } });
  }
}

/** One policy is purged during the night, and the other returns after it. */
async function storeTimes(writer: Writer): Promise<void> {
  const [brief, kept] = ["sys/policies/acl/brief", "sys/policies/acl/kept"];
  const policy = 'path "secret/data/kept" { capabilities = ["read"] }';
  for (const path of [brief, kept]) await writer.call(path, { policy });
  await writer.call(CONFIG, { retention: "8h" });
  await discard(writer, brief);
  await writer.store([[CONFIG, { retention: "240h" }]]);
  await discard(writer, kept);
  writer.expect("nextDay", { ...restore(brief), status: 400, subcode: "not_in_trash" }, restore(kept), {
    path: kept,
    returns: { data: { policy } },
  });
}

/** Three secrets have had one name, so their versions lie side by side. */
async function storeSecrets(writer: Writer): Promise<void> {
  const [path, metadata] = ["secret/data/reused", "secret/metadata/reused"];
  for (const password of ["first", "second"]) await writer.call(path, { data: { password } });
  await writer.delete(metadata);
  const [oldest] = (await writer.call(`sys/trash/entries/${metadata}`)).data["entries"] as { readonly id: string }[];
  await writer.call(path, { data: { password: "purged" } });
  await discard(writer, metadata);
  await writer.call(path, { data: { password: "present" } });
  await writer.call("team/plain/dropped", PASSWORD);
  await discard(writer, "team/plain/dropped");

  writer.expect("lasting", holds(path, "present"));
  writer.expect(
    "once",
    { path: `sys/trash/purge/${metadata}`, body: {}, returns: { data: { remaining: 1 } } },
    holds(path, "present"),
    { path: metadata, method: "DELETE" },
    { ...restore(metadata), body: { id: oldest?.id } },
    holds(`${path}?version=1`, "first"),
    restore("team/plain/dropped"),
    { path: "team/plain/dropped", returns: { data: PASSWORD } },
  );
  writer.expect("nextDay", holds(path, "second"));
}

/** A key lies in the trash of a mount that is deleted too. */
async function storeMounts(writer: Writer): Promise<void> {
  await writer.call("sys/mounts/orders", { type: "transit" });
  await writer.call("orders/keys/old", {});
  await writer.call("orders/keys/old/config", { deletion_allowed: true });
  const { ciphertext } = (await writer.call("orders/encrypt/old", { plaintext: PLAINTEXT })).data;
  await writer.call("sys/namespaces/closed", {});
  await writer.call("closed/sys/mounts/secret", { type: "kv-v2" });
  await writer.call("closed/secret/data/app", { data: PASSWORD });
  await discard(writer, "orders/keys/old", "sys/mounts/orders", "sys/namespaces/closed");
  // A namespace can return once its leases are revoked.
  await eventually(() => writer.call("sys/trash/restore/sys/namespaces/closed"));

  writer.expect(
    "once",
    restore("sys/mounts/orders"),
    restore("orders/keys/old"),
    { path: "orders/decrypt/old", body: { ciphertext }, returns: { data: { plaintext: PLAINTEXT } } },
    restore("sys/namespaces/closed"),
    holds("closed/secret/data/app", PASSWORD.password),
  );
}

/** Revocations outlast a deleted issuer and an erased mount. Only a login with a client certificate would show those of the mount. */
async function storeAuthorities(writer: Writer): Promise<void> {
  const revokeOne = async (mount: string) => {
    await writer.call(`sys/mounts/${mount}`, { type: "pki" });
    const root = { common_name: mount, key_type: "ec", ttl: "480h" };
    const { issuer_id, certificate } = (await writer.call(`${mount}/root/generate/internal`, root)).data;
    await writer.call(`${mount}/roles/web`, { allow_any_name: true, key_type: "ec", ttl: "48h" });
    const { serial_number } = (await writer.call(`${mount}/issue/web`, { common_name: "shop.test" })).data;
    await writer.call(`${mount}/revoke`, { serial_number });
    return { issuer: `${mount}/issuer/${String(issuer_id)}`, certificate, serial_number };
  };
  await revokeOne("erased-ca");
  await writer.delete("sys/mounts/erased-ca");
  await writer.call("sys/trash/purge/sys/mounts/erased-ca", {});
  const { issuer, certificate, serial_number } = await revokeOne("former-ca");
  await discard(writer, issuer);
  writer.expect(
    "once",
    restore(issuer),
    { path: issuer, returns: { data: { certificate: `${String(certificate)}\n` } } },
    { path: "former-ca/certs/revoked?list=true", returns: { data: { keys: [serial_number] } } },
  );
}

async function storeLogins(writer: Writer): Promise<void> {
  const enable = async (method: string) => {
    await writer.call(`sys/auth/${method}`, { type: "userpass" });
    await writer.call(`auth/${method}/users/ida`, PASSWORD);
    const login = { path: `auth/${method}/login/ida`, body: PASSWORD };
    const { client_token: token, entity_id } = (await writer.call(login.path, login.body)).auth;
    return {
      login: { ...login, returns: { auth: { entity_id } } },
      ended: { path: "auth/token/lookup-self", token, status: 403 },
    };
  };
  const [returned, retired] = [await enable("returned"), await enable("retired")];
  await writer.delete("sys/auth/returned");
  await eventually(() => writer.call("sys/trash/restore/sys/auth/returned", {}));
  await discard(writer, "sys/auth/retired");

  const role = "auth/approle/role/dropped";
  await writer.call(role, { role_id: "dropped" });
  const { secret_id } = (await writer.call(`${role}/secret-id`, {})).data;
  const login = { path: "auth/approle/login", body: { role_id: "dropped", secret_id } };
  await discard(writer, role);

  writer.expect("lasting", returned.login, returned.ended, { ...login, status: 400 });
  writer.expect("once", restore("sys/auth/retired"), retired.login, retired.ended);
  writer.expect("nextDay", { path: "auth/approle/tidy/secret-id", body: {} }, restore(role), login);
}

async function storeGroup(writer: Writer): Promise<void> {
  const [member, gone] = [await writer.person("member"), await writer.person("gone")];
  const group = { name: "dissolved", policies: ["app"], member_entity_ids: [member.entity_id] };
  const path = `identity/group/id/${String((await writer.call("identity/group", group)).data["id"])}`;
  const entity = `identity/entity/id/${gone.entity_id}`;
  await discard(writer, path, entity);

  const read = { path: "secret/data/app", token: member.client_token };
  writer.expect("lasting", { ...read, status: 403 });
  writer.expect(
    "once",
    restore(path),
    read,
    restore(entity),
    { path: entity, returns: { data: { name: "gone", aliases: [{ name: "gone" }] } } },
    { path: "auth/token/lookup-self", token: gone.client_token, status: 403 },
  );
}
