import { afterAll, describe, expect, it } from "vitest";
import { EffectMount } from "../testing/effect-mount.ts";
import { databaseFactory } from "./backend.ts";

const mount = new EffectMount(databaseFactory);
afterAll(() => mount.close());

const configure = (name: string, fields: object) =>
  mount.ask(`POST config/${name}`, {
    username: name,
    password: "secret",
    verify_connection: false,
    tls_server_name: "db.shop.test",
    ...fields,
  });

describe("a tls_server_name without a CA", () => {
  const postgres = (query: string) => ({
    plugin_name: "postgresql-database-plugin",
    connection_url: `postgresql://{{username}}:{{password}}@127.0.0.1:1/none${query}`,
  });

  it("turns TLS on for Redis", async () => {
    await configure("cache", { plugin_name: "redis-database-plugin", host: "127.0.0.1", port: 1 });
    expect(await mount.data("GET config/cache")).toMatchObject({ connection_details: { tls: true } });
  });

  it.each(["", "?sslmode=require", "?sslmode=disable"])(
    "is refused where PostgreSQL would not check it: %j",
    async (query) => {
      expect((await configure("main", postgres(query))).error).toMatch(
        /tls_server_name would not protect.*allow_unused_ca=true/,
      );
    },
  );

  it("is taken with sslmode=verify-full", async () => {
    expect(await configure("checked", postgres("?sslmode=verify-full"))).toMatchObject({ status: 204 });
  });

  it("stays in a connection that has it unused, which shows that", async () => {
    await configure("old", { ...postgres(""), allow_unused_ca: true });
    expect(await configure("old", postgres(""))).toMatchObject({ status: 204 });
    expect((await mount.ask("GET config/old")).text).toContain('"allow_unused_ca":true');
  });
});
