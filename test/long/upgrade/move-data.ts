/** An open move in its rehearsal, which has brought a token and what belongs to plugins. */
import { storePluginData } from "./plugin-data.ts";
import type { Writer } from "./writer.ts";

/** A move into a namespace with a bridge has no rehearsal, and discarding one would end the other writers' tokens. */
const HOME = "arrival/";
const MOVED_TOKEN = "hvs.moved0000000000000000000";
const REHEARSAL = "sys/move/rehearsal";

export async function storeMoveData(writer: Writer): Promise<void> {
  const call = (path: string, body: object) => writer.call(HOME + path, body);
  await writer.call(`sys/namespaces/${HOME.slice(0, -1)}`, {});
  await call("sys/mounts/secret", { type: "kv-v2" });
  await call("secret/data/app", { data: { password: "moved" } });
  await call("sys/policies/acl/app", { policy: 'path "secret/data/app" { capabilities = ["read"] }' });
  await call("sys/mounts/pki", { type: "pki" });
  await call("pki/root/generate/internal", { common_name: "Arrival", key_type: "ec", ttl: "480h" });
  await call("pki/roles/web", { allow_any_name: true, key_type: "ec", ttl: "48h" });
  await storeMovedToken(writer, HOME);
  const { move } = (await writer.call(REHEARSAL, {})).data;
  await storePluginData(writer, { namespace: HOME, move: String(move) });

  const token = (await call("auth/token/create", { policies: ["app"] })).auth.client_token;
  const { serial_number } = (await call("pki/issue/web", { common_name: "shop.test" })).data;
  await call("identity/entity", { name: "left" });
  await call("sys/offboard/left", {});
  const voters = [writer.cluster.local.nodes[0]?.apiAddress];
  await writer.store([["sys/move/proof", { snapshot_index: 1, snapshot_time: new Date().toISOString(), voters }]]);

  const read = { path: `${HOME}secret/data/app`, token };
  writer.keep(REHEARSAL);
  writer.expect("lasting", read, { path: REHEARSAL, returns: { data: { move } } });
  writer.expect(
    "once",
    { path: REHEARSAL, body: {}, returns: { data: { discarded: { tokens: 1, certificates: 1 } } } },
    { ...read, status: 403 },
    { path: `${HOME}pki/certs/revoked?list=true`, returns: { data: { keys: [serial_number] } } },
  );
}

/** Opens a move into a namespace that has the policy `app` and its secret. The cluster is also the source. */
export async function storeMovedToken(writer: Writer, namespace = ""): Promise<void> {
  await writer.call("sys/move", { source: "old/", addresses: [writer.cluster.local.nodes[0]?.apiAddress], namespace });
  const times = { issue_time: Date.now(), expire_time: Date.now() + 3_600_000, ttl: 3600, renewable: true };
  const token = { name: "moved", id: MOVED_TOKEN, accessor: "moved", path: "auth/token/create", policies: ["app"] };
  await writer.call(`${namespace}sys/move/tokens`, { snapshot_index: 1, items: [{ ...token, ...times }] });
  const read = { path: `${namespace}secret/data/app`, token: MOVED_TOKEN };
  writer.expect("lasting", read);
  writer.expect(
    "once",
    { path: `${namespace}sys/move/end`, body: { snapshot_index: 2, kind: "tokens", names: ["moved"] } },
    { ...read, status: 403 },
  );
}
