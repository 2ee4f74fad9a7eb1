/** The driver of the library for Node, which runs in the test's process. */
import { inspect } from "node:util";
import { auth, type KeptLease, type LoginMethod, StrongroomClient } from "@strongroom/client";
import { fromUtf8, present, utf8 } from "@strongroom/runtime";
import type { Client, Event, Library, Login } from "./library.ts";

export const nodeLibrary: Library = {
  name: "node",
  async connect({ env, timeoutMs, login, cache, stays, consumer }) {
    const options = { cache, deadlineMs: timeoutMs, onError: () => {}, ...(stays && { discover: false }) };
    const name = consumer === undefined ? undefined : { host: "host", instance: consumer };
    const client = await StrongroomClient.connect(
      { ...options, consumer: name, auth: login && methodOf(login) },
      { environment: env },
    );
    return callsOf(client);
  },
};

function methodOf({ method, role = "", secret = "", file }: Login): LoginMethod {
  const source = file === undefined ? secret : { file };
  if (method === "token") return auth.token(source);
  if (method === "approle") return auth.approle({ roleId: role, secretId: source });
  return method === "cert" ? auth.cert() : auth[method]({ role, jwt: source });
}

/** This library returns undefined where the others have the error `not_found`. */
function found<T>(value: T | undefined): T {
  if (value === undefined) throw Object.assign(new Error("nothing is there"), { code: "not_found" });
  return value;
}

function callsOf(client: StrongroomClient): Client {
  const { logical, leases } = client;
  const kv = client.kv("secret");
  const events: Event[] = [];
  let kept: KeptLease<{ username: string; password: string }> | undefined;
  const rotating = () => present(kept, "the scenario keeps a credential");
  const collect = async (path: string): Promise<void> => {
    for await (const event of kv.watch(path, { values: true })) {
      const { version, data } = "path" in event ? event : { version: 0, data: undefined };
      events.push({ type: event.type, version, json: data === undefined ? "" : JSON.stringify(data) });
    }
  };
  return {
    close: () => client.shutDown(),
    addresses: async () => client.addresses,
    getVersion: async ({ path, version }) => found(await kv.get(path, { version })),
    async get({ path }) {
      const { bytes, version, stale = false } = found(await kv.get(path));
      return { json: fromUtf8(found(bytes)), version: version.number, stale };
    },
    getMany: async ({ paths }) =>
      (await kv.getMany(paths)).map(({ secret, error }) => secret?.version.number ?? error?.code ?? "not_found"),
    put: async ({ path, json, cas }) => (await kv.put(path, utf8(json), { cas })).number,
    putMany: async ({ paths, json, cas }) =>
      (await kv.putMany(paths.map((path) => ({ path, data: utf8(json), cas })))).map(({ number }) => number),
    copy: async ({ path, to }) => kv.put(to, found((await kv.get(path))?.bytes)),
    async setPort({ path, kind, json: port }) {
      if (kind === "read") {
        const { data } = found(await logical.read<{ data: object }>(`secret/data/${path}`)).data;
        return logical.write(`secret/data/${path}`, { data: { ...data, port } });
      }
      if (kind === "get") return kv.put(path, { ...found(await kv.get(path)).data, port });
      const [result] = await kv.getMany([path]);
      return kv.putMany([{ path, data: { ...found(result?.secret).data, port } }]);
    },
    delete: ({ path }) => kv.delete(path),
    list: ({ path }) => kv.list(path),
    versions: async ({ path }) => found(await kv.metadata(path)).versions.length,
    read: async ({ path }) => found(await logical.read(path)).data,
    write: ({ path, json }) => logical.write(path, utf8(json)),
    patch: ({ path, json }) => logical.patch(path, utf8(json)),
    remove: ({ path }) => logical.delete(path),
    keys: ({ path }) => logical.list(path),
    async transit({ path: key, json }) {
      const transit = client.transit();
      const plaintext = await transit.decrypt(key, await transit.rewrap(key, await transit.encrypt(key, json)));
      const [signature, hmac] = [await transit.sign(key, json), await transit.hmac(key, json)];
      const valid = await Promise.all([
        transit.verify(key, json, { signature }),
        transit.verify(key, json, { hmac }),
        transit.verify(key, json + json, { signature }),
      ]);
      return { plaintext: fromUtf8(plaintext), valid };
    },
    async watch({ path }) {
      collect(path).catch((error: { code: string }) => events.push({ type: error.code, version: 0, json: "" }));
    },
    events: async () => [...events],
    async lease({ role }) {
      const { data, lease } = await client.database().credentials(role);
      const renewed = await leases.renew(lease.id, { incrementSeconds: 7200 });
      const { ttlSeconds } = await leases.lookup(lease.id);
      await leases.revoke(lease.id);
      return { username: data.username, renewed: renewed.ttlSeconds, found: ttlSeconds };
    },
    async keep({ role }) {
      kept = await leases.keep(`database/creds/${role}`, { onRotate: () => {} });
    },
    async credential() {
      const { data, lease } = rotating().current;
      return { user: data.username, password: data.password, lease: lease.id };
    },
    rotate: () => rotating().rotate(),
    release: () => rotating().close(),
    // Its results are plain objects, so only the objects with a token or a state are printed.
    print: async () => inspect([client, kv, rotating()], { depth: null }),
  };
}
