/** The loads whose work grows with what the greedy tenant has stored, at the documented limits. */
import { setTimeout as sleep } from "node:timers/promises";
import { type Load, POLICY_NAME, post, repeated, requireSuccess, type Target } from "./loads.ts";

/** Sends a request of the greedy tenant, or of another token in its namespace, and returns the body of the response. */
export type TenantCall = (path: string, body?: object, token?: string) => Promise<string>;

interface StoredLoad {
  /** Stores the data, before anything is measured. */
  fill(call: TenantCall): Promise<void>;
  readonly run: Load;
}

const KEYS = 10_000;
const RULES = 10_000;
const POLICIES = 60;
const VERSIONS = 40;
const FOLLOWERS = 500;
const LEAVER = "leaver";

export const STORED_LOADS = {
  /** Writes a source of 10,000 keys that has a follower. */
  "wide-source": {
    async fill(call) {
      await call("secret/data/wide", { data: values(KEYS, "first") });
      await call("secret/references/narrow", { keys: { last: `secret/wide#key${KEYS - 1}` } });
    },
    run: answered("secret/data/wide", "POST", () => ({ data: values(KEYS, String(Date.now())) })),
  },

  /** Sets 32 keys, each with 16 placeholders, on a source of 10,000 keys. */
  placeholders: {
    fill: async (call) => void (await call("secret/data/parts", { data: values(KEYS, "first") })),
    run: answered("secret/references/composed", "POST", () => {
      const text = (key: number): string[] => times(16, (part) => `{{secret/parts#key${KEYS - 1 - key * 16 - part}}}`);
      return { keys: Object.fromEntries(times(32, (key) => [`key${key}`, text(key).join("")])) };
    }),
  },

  /** Lists 60 policies of 10,000 rules with their texts. */
  policies: {
    async fill(call) {
      const policy = times(RULES, (rule) => `path "secret/data/${rule}" { capabilities = ["read"] }`).join("\n");
      for (let index = 0; index < POLICIES; index++) await call(`sys/policies/acl/long-${index}`, { policy });
    },
    run: answered("sys/policies/detailed/acl?list=true", "GET"),
  },

  /** Plans the offboarding of a client that has read 40 versions of 9,999 values. */
  offboarding: {
    async fill(call) {
      await call("sys/auth/userpass", { type: "userpass" });
      const password = crypto.randomUUID();
      await call(`auth/userpass/users/${LEAVER}`, { password, token_policies: [POLICY_NAME] });
      const login = await call(`auth/userpass/login/${LEAVER}`, { password });
      const { auth } = JSON.parse(login) as { readonly auth: { readonly client_token: string } };
      await call("secret/metadata/known", { max_versions: VERSIONS });
      for (let version = 1; version <= VERSIONS; version++) {
        await call("secret/data/known", { data: values(KEYS - 1, String(version)) });
        await call("secret/data/known", undefined, auth.client_token);
      }
      if (!(await call(`sys/offboard/${LEAVER}`)).includes("secret/data/known"))
        throw new Error("the plan has no secret");
    },
    run: answered(`sys/offboard/${LEAVER}`, "GET"),
  },

  /** Asks for a certificate from a role whose nested loops run until the program has spent its budget. */
  cel: {
    async fill(call) {
      await call("sys/mounts/pki", { type: "pki" });
      await call("pki/root/generate/internal", { common_name: "root", key_type: "ec" });
      const variables = [{ name: "items", expression: JSON.stringify(times(200, (index) => index)) }];
      const expression = "items.all(a, items.all(b, items.all(c, a + b + c >= 0)))";
      await call("pki/cel/roles/loops", { cel_program: { variables, expression } });
      const outcome = await call("pki/cel/issue/loops", { key_type: "ec" }).catch(String);
      if (!outcome.includes("steps")) throw new Error(`the program has not spent its budget: ${outcome}`);
    },
    run: repeated((target, signal) => post(target, "pki/cel/issue/loops", { key_type: "ec" }, { signal })),
  },

  /** Writes 900 KB to a source with 500 followers. It comes last, because its job outlasts it. */
  followers: {
    async fill(call) {
      await call("secret/data/source", { data: { value: "small" } });
      for (let index = 0; index < FOLLOWERS; index++) {
        await call(`secret/references/follower-${index}`, { keys: { value: "secret/source#value" } });
      }
    },
    /** The number of copies is that of the writes in 10 seconds. */
    async run(target, signal) {
      while (!signal.aborted) {
        const value = String(Date.now()).padEnd(900_000, "x");
        requireSuccess(await post(target, "secret/data/source", { data: { value } }));
        await sleep(10_000 / target.size, undefined, { signal }).catch(() => {});
      }
    },
  },
} as const satisfies Record<string, StoredLoad>;

/** Repeats a request, which must succeed unless the tenant has used its share. */
function answered(path: string, method: "GET" | "POST", body: () => object = () => ({})): Load {
  return repeated(async (target: Target, signal) => {
    const status = await post(target, path, body(), method === "GET" ? { signal, method } : { signal });
    if (status !== 429 && !signal.aborted) requireSuccess(status);
    return status;
  });
}

function values(count: number, text: string): Readonly<Record<string, string>> {
  return Object.fromEntries(times(count, (index) => [`key${index}`, `${text}-${index}`]));
}

function times<const T>(count: number, make: (index: number) => T): T[] {
  return Array.from({ length: count }, (_, index) => make(index));
}
