/** The driver of the library for Node, which runs in the test's process. */
import { strictEqual } from "node:assert";
import { format, inspect } from "node:util";
import {
  auth,
  type FolderSettings,
  type LoginMethod,
  type Rotating,
  type SettingValues,
  StrongroomClient,
} from "@strongroom/client";
import { fromUtf8, present, utf8 } from "@strongroom/runtime";
import pg from "pg";
import { WITHOUT_METADATA_SERVERS } from "../../../programs/metadata-servers.ts";
import type { Client, Connection, Event, Library, Login } from "./library.ts";

const logged: string[] = [];
const onError = ({ message }: Error): void => void logged.push(message);

export const nodeLibrary: Library = {
  name: "node",
  pools: ["query", "connect"],
  get log() {
    return logged.join("\n");
  },
  async connect({ env, timeoutMs, login, cache, stays, consumer }) {
    const options = { cache, deadlineMs: timeoutMs, onError, ...(stays && { discover: false }) };
    const name = consumer === undefined ? undefined : { host: "host", instance: consumer };
    const client = await StrongroomClient.connect(
      { ...options, consumer: name, auth: login && methodOf(login, env) },
      { environment: env },
    );
    return callsOf(client);
  },
};

function methodOf(login: Login, env: Connection["env"]): LoginMethod {
  const { method, role = "", roleFile, secret = "", file, wrappedBy, region, headerValue, account, endpoint } = login;
  const source = file === undefined ? secret : { file };
  const environment = { ...WITHOUT_METADATA_SERVERS, GCE_METADATA_HOST: "127.0.0.1:1", ...env };
  const user = { username: role, password: source };
  return {
    token: auth.token(source),
    approle: auth.approle({ roleId: roleFile === undefined ? role : { file: roleFile }, secretId: source, wrappedBy }),
    kubernetes: auth.kubernetes({ role, jwt: source }),
    jwt: auth.jwt({ role, jwt: source }),
    cert: auth.cert(),
    aws: auth.aws({ role, region, headerValue, environment }),
    gcp: auth.gcp({ role, serviceAccount: account, iamEndpoint: endpoint, credentials: source, environment }),
    azure: auth.azure({ role, federatedToken: source || undefined, environment }),
    github: auth.github({ token: source }),
    userpass: auth.userpass(user),
    ldap: auth.ldap(user),
    okta: auth.okta(user),
    radius: auth.radius(user),
  }[method];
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
  let kept: Rotating | undefined;
  let pool: pg.Pool | undefined;
  let loaded: { settings: FolderSettings; seen: SettingValues[] } | undefined;
  let checksOut = false;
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
    async load({ paths, options }) {
      const seen: SettingValues[] = [];
      loaded = { seen, settings: await kv.settings(paths, { ...options, onChange: (next) => seen.push(next) }) };
    },
    async settings() {
      const { settings, seen } = present(loaded, "the scenario has settings");
      const { current } = settings;
      return { values: current, kept: settings.kept, seen: [...seen], printed: format("%o %O", settings, current) };
    },
    unload: async () => loaded?.settings.close(),
    async lease({ role }) {
      const { data, lease } = await client.database().credentials(role);
      const renewed = await leases.renew(lease.id, { incrementSeconds: 7200 });
      const { ttlSeconds } = await leases.lookup(lease.id);
      await leases.revoke(lease.id);
      return { username: data.username, renewed: renewed.ttlSeconds, found: ttlSeconds };
    },
    async keep({ role, overlapMs, static: isStatic }) {
      kept = await client.database()[isStatic ? "rotatingStatic" : "rotating"](role, { overlapMs });
    },
    async credential() {
      const { username, password, lease } = rotating().current;
      return { user: username, password, lease: lease?.id ?? "" };
    },
    rotate: () => rotating().rotate(),
    async release() {
      await pool?.end();
      await rotating().close();
    },
    async pool({ kind, url }) {
      pool = rotating().pgPool(pg, { connectionString: url });
      checksOut = kind === "connect";
    },
    async query({ sql }) {
      const opened = present(pool, "the scenario has a pool");
      const connection = checksOut ? await opened.connect() : undefined;
      try {
        return String((await (connection ?? opened).query({ text: sql, rowMode: "array" })).rows[0]?.[0]);
      } finally {
        connection?.release();
      }
    },
    async print({ path }) {
      const [secret, response] = [await kv.get(path), await logical.read(`secret/data/${path}`)];
      const [many, raw] = [await kv.getMany([path]), await logical.raw("read", `secret/data/${path}`)];
      const values = [client, kv, secret, secret?.data, many, response, rotating(), rotating().current];
      // Bytes would print as numbers, in which no search finds a secret.
      for (const bytes of [secret?.bytes, many[0]?.secret?.bytes, raw.body]) strictEqual(inspect(bytes), "[redacted]");
      return `${inspect(values, { depth: null })} ${format("%o", values)}`;
    },
  };
}
