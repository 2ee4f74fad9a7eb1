/** `kubernetes adopt` and `kubernetes check` on a cluster whose controller has the class `strongroom`. */

import { SECRETS } from "@strongroom/kubernetes/testing";
import { describe, expect, it } from "vitest";
import { blocksOf } from "../../docs/guide.ts";
import type { World } from "./world.ts";

const HIDDEN = "hidden-value";
const ALL_BYTES = Buffer.from(Array.from({ length: 256 }, (_, i) => i)).toString("base64");
const encoded = (text: string): string => Buffer.from(text).toString("base64");
const ODD = {
  "a.b": encoded(HIDDEN),
  ".hidden": ALL_BYTES,
  "0": "",
  yes: encoded("\ufeff{{ .a }}\0\r\n"),
  data: encoded("1.0"),
};

const LOOSE: Readonly<Record<string, { readonly data: object; readonly type?: string; readonly immutable?: true }>> = {
  tls: { type: "kubernetes.io/tls", data: { "tls.crt": encoded("certificate\n"), "tls.key": encoded(HIDDEN) } },
  odd: { data: Object.fromEntries([...Object.entries(ODD), ["__proto__", ALL_BYTES]]) },
  pull: { type: "kubernetes.io/dockerconfigjson", data: { ".dockerconfigjson": encoded('{ "auths": {} }') } },
  "old.pull": { type: "kubernetes.io/dockercfg", data: { ".dockercfg": encoded("{}") } },
  basic: { type: "kubernetes.io/basic-auth", data: { password: encoded(HIDDEN) } },
  ssh: { type: "kubernetes.io/ssh-auth", data: { "ssh-privatekey": ALL_BYTES } },
  fixed: { type: "example.com/own", immutable: true, data: { a: encoded("12345678901234567890") } },
};

export function adoptTests(worldOf: () => World): void {
  const add = (name: string, more: object, metadata: object = {}) =>
    worldOf().plane.api.create(SECRETS, { namespace: "shop" }, { metadata: { name, ...metadata }, ...more });
  const adopt = (...args: string[]) => worldOf().command(["kubernetes", "adopt", ...args]);
  const contents = () =>
    Promise.all(
      Object.keys(LOOSE).map(async (name) => {
        const { type, immutable, data, metadata } = (await worldOf().taken(name)) ?? {};
        return JSON.stringify([
          type,
          immutable,
          Object.entries(data ?? {}).sort(([a], [b]) => (a < b ? -1 : 1)),
          metadata?.labels?.["team"],
        ]);
      }),
    );

  describe("kubernetes adopt", () => {
    it("keeps Secrets of every type byte for byte, also when they are created again, and can be repeated", async () => {
      const world = worldOf();
      const auth = { kubernetes: { role: "web", serviceAccountRef: { name: "web" } } };
      const spec = { controller: "strongroom", provider: { vault: { server: world.address, path: "secret", auth } } };
      await world.apply({
        apiVersion: "external-secrets.io/v1",
        kind: "SecretStore",
        metadata: { name: "strongroom" },
        spec,
      });
      const metadata = { labels: { team: "a" }, annotations: { applied: HIDDEN } };
      for (const [name, secret] of Object.entries(LOOSE)) await add(name, secret, metadata);
      expect(await world.strongroom("kubernetes", "check")).toMatch(/^shop\/tls +kubernetes.io\/tls$/m);

      expect((await adopt("-dry-run", "secret", "shop/tls")).err).toContain("would be copied");
      expect((await world.command(["kv", "get", "secret/shop/tls"])).code).toBe(2);
      await world.shell(blocksOf("kubernetes/check.md").join("\n"));
      const first = await adopt("-selector=team=a", "secret", "shop/");
      expect([first.code, first.err]).toEqual([
        0,
        expect.stringContaining("shop/tls: is already in secret/data/shop/tls"),
      ]);
      expect(first.out + first.err).not.toMatch(new RegExp(`${HIDDEN}|${encoded(HIDDEN)}`));
      await world.plane.kubectl(["apply", "-f", "-"], first.out);
      const expected = Object.values(LOOSE).map(({ type = "Opaque", immutable, data }) =>
        JSON.stringify([type, immutable, Object.entries(data).sort(([a], [b]) => (a < b ? -1 : 1)), "a"]),
      );
      expect(await contents()).toEqual(expected);
      await world.plane.kubectl(["delete", "secrets", "-n", "shop", ...Object.keys(LOOSE)]);
      expect(await contents()).toEqual(expected);

      const again = await adopt("-selector=team=a", "secret", "shop/");
      expect([again.code, again.out]).toEqual([0, first.out]);
      expect(await world.strongroom("kv", "metadata", "get", "secret/shop/odd")).toMatch(/current_version +1\n/);
    });

    it("overwrites nothing in KV, also in a race, and takes no Secret from its manager", async () => {
      const world = worldOf();
      for (const name of ["taken", "deleted", "raced"]) await add(name, { stringData: { a: HIDDEN } });
      await add("large", { data: { a: Buffer.alloc(900_000, 255).toString("base64") } });
      for (const name of ["taken", "deleted"]) await world.strongroom("kv", "put", `secret/shop/${name}`, "a=other");
      await world.strongroom("kv", "delete", "secret/shop/deleted");
      const { code, out, err } = await adopt(
        "secret",
        ...["taken", "deleted", "db", "none", "large"].map((name) => `shop/${name}`),
      );
      expect([code, out]).toEqual([2, ""]);
      expect(err.split("\n")).toEqual([
        expect.stringContaining("has other data"),
        expect.stringContaining("has a deleted version"),
        "shop/db: not adopted: it is managed by ExternalSecret/db",
        "shop/none: not adopted: it does not exist",
        expect.stringMatching(/^shop\/large: not adopted: .*(?:large|bytes)/),
        "",
      ]);
      expect(await world.strongroom("kv", "get", "-field=a", "secret/shop/taken")).toBe("other");
      expect((await adopt("from-aws", "shop/raced")).err).toContain("cannot read from-aws/data/shop/raced");
      const raced = await Promise.all([1, 2, 3].map(() => adopt("secret", "shop/raced")));
      expect(raced.map((result) => result.code)).toEqual([0, 0, 0]);
      expect(await world.strongroom("kv", "metadata", "get", "secret/shop/raced")).toMatch(/current_version +1\n/);
    });
  });

  describe("kubernetes check", () => {
    it("changes no object and issues no token, and compares nothing that it may not read", async () => {
      const world = worldOf();
      const versions = "-o=custom-columns=:metadata.name,:metadata.resourceVersion";
      const state = () =>
        Promise.all([
          world.plane.kubectl(["get", "secrets,externalsecrets,secretstores", "-n", "shop", versions]),
          world.strongroom("list", "auth/token/accessors"),
        ]);
      const check = ["kubernetes", "check", "-controller-class=strongroom"];
      const before = await state();
      expect(await world.strongroom(...check)).toMatch(/^shop\/odd +ExternalSecret\/odd +unchanged$/m);
      expect(await state()).toEqual(before);

      await world.plane.kubectl([
        "create",
        "clusterrolebinding",
        "viewer",
        "--clusterrole=view",
        "--serviceaccount=bank:default",
      ]);
      const KUBECONFIG = await world.plane.kubeconfigOf({ namespace: "bank", name: "default" });
      const { code, out } = await world.command(check, { KUBECONFIG });
      expect([code, out]).toEqual([1, expect.stringMatching(/^shop\/odd +ExternalSecret\/odd +not compared/m)]);
      expect(out).toContain("Not read: cannot list secrets");
      expect(out).not.toContain("unchanged");
    });
  });
}
