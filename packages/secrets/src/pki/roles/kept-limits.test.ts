import { fromUtf8, present, utf8 } from "@strongroom/runtime";
import { beforeEach, describe, expect, it } from "vitest";
import { csrFor, PkiMount } from "../testing/pki-mount.ts";

const SHOP = { allowed_domains: "shop.test", allow_bare_domains: true, key_type: "ec" };
const ADDRESSES = ["127.0.0.1", "::1", "10.0.0.1", "192.0.2.1"];
const LOOPBACK = ADDRESSES.slice(0, 2);

let mount: PkiMount;
beforeEach(async () => {
  ({ mount } = await PkiMount.withRoot());
});

const write = (fields: object = {}) => mount.ok("POST roles/shop", { ...SHOP, ...fields });
const refusalOf = (address: string) => mount.error("POST issue/shop", { common_name: "shop.test", ip_sans: address });

async function certified(): Promise<string[]> {
  const found = [];
  for (const address of ADDRESSES) if ((await refusalOf(address)) === undefined) found.push(address);
  return found;
}

describe("the addresses of a role", () => {
  it("are only those of loopback by default, also in a CSR, and the refusal names the field", async () => {
    await write();
    expect(await certified()).toEqual(LOOPBACK);
    expect(await refusalOf("10.0.0.1")).toContain("allowed_ip_sans_cidr");
    const csr = csrFor("/CN=shop.test", ["subjectAltName=IP:10.0.0.1"]);
    expect(await mount.error("POST sign/shop", { csr })).toContain("allowed_ip_sans_cidr");
    expect(await mount.data("GET roles/shop")).toMatchObject({ allowed_ip_sans_cidr: ["127.0.0.0/8", "::1/128"] });
    expect(await mount.data("GET roles/shop")).not.toHaveProperty("hasDefaultNetworks");
  });

  it.each<[readonly object[], readonly string[]]>([
    [[{ allow_ip_sans: true }], ADDRESSES],
    [[{ allow_any_name: true }], ADDRESSES],
    [[{ allowed_ip_sans_cidr: "10.0.0.0/8" }], ["10.0.0.1"]],
    [[{ allowed_ip_sans_cidr: [] }], LOOPBACK],
    [[{ allowed_ip_sans_cidr: "10.0.0.0/8" }, { allowed_ip_sans_cidr: "" }], LOOPBACK],
    [[{ allowed_ip_sans_cidr: "10.0.0.0/8" }, { allowed_ip_sans_cidr: [], allow_ip_sans: true }], ADDRESSES],
    [[{ allow_ip_sans: true }, { allowed_ip_sans_cidr: [] }], ADDRESSES],
    [[{}, { allow_ip_sans: true }], ADDRESSES],
    [[{}, { allow_any_name: true }], ADDRESSES],
    [[{ allow_any_name: true }, {}], LOOPBACK],
    [[{ allow_ip_sans: false }, { ttl: "1h" }], []],
    [[{ allow_ip_sans: false }, { allow_ip_sans: null, allow_any_name: true }], []],
    [[{ allowed_ip_sans_cidr: "10.0.0.0/8" }, { ttl: "1h" }], ["10.0.0.1"]],
    [[{ allowed_ip_sans_cidr: "127.0.0.0/8,::1/128" }, { allow_ip_sans: true }], LOOPBACK],
  ])("after the writes %j are %j", async (writes, expected) => {
    for (const fields of writes) await write(fields);
    expect(await certified()).toEqual(expected);
  });

  it("stay all for a role of 0.7.0, which shows that and keeps it until it is narrowed", async () => {
    await write();
    const { hasDefaultNetworks: _new, ...row } = JSON.parse(
      fromUtf8(present(mount.storage.get("roles/shop"), "a row")),
    );
    mount.storage.put("roles/shop", utf8(JSON.stringify({ ...row, allowed_ip_sans_cidr: [] })));
    await write({ ttl: "1h" });
    await mount.ok("PATCH roles/shop", { ttl: "2h" });
    expect(await certified()).toEqual(ADDRESSES);
    expect(await mount.data("GET roles/shop")).toMatchObject({ allow_ip_sans: true, allowed_ip_sans_cidr: [] });
    await mount.ok("PATCH roles/shop", { allowed_ip_sans_cidr: null });
    expect(await certified()).toEqual(LOOPBACK);
  });
});

describe("a write of only ttl", () => {
  const limits = {
    allow_ip_sans: false,
    allow_localhost: false,
    allow_wildcard_certificates: false,
    server_flag: false,
    client_flag: false,
    not_before_bound: "forbid",
    not_after_bound: "forbid",
    max_ttl: 7200,
  };

  it("keeps the limits of the role, and resets what it allowed", async () => {
    await write(limits);
    expect(await mount.ok("POST roles/shop", { ttl: "1h" })).toMatchObject({ ...limits, allowed_domains: [] });
  });

  it("drops a max_ttl that allows more than the mount's", async () => {
    mount.config = { ...mount.config, maxLeaseTtlSeconds: 3600 };
    await write(limits);
    expect(await mount.ok("POST roles/shop", { ttl: "1h" })).toMatchObject({ max_ttl: 0 });
  });

  it("raises max_ttl only as far as that ttl", async () => {
    await write(limits);
    expect(await mount.ok("POST roles/shop", { ttl: "3h" })).toMatchObject({ max_ttl: 10_800 });
    expect(await write({ max_ttl: 0 })).toMatchObject({ max_ttl: 0 });
  });
});

describe("the not_after of a request", () => {
  const inHours = (hours: number) => ({
    common_name: "shop.test",
    not_after: new Date(mount.nowMs + hours * 3_600_000).toISOString(),
  });
  beforeEach(() => {
    mount.config = { ...mount.config, maxLeaseTtlSeconds: 7200 };
  });

  it("stays within the mount's maximum by default, and the refusal names the field", async () => {
    await write();
    await mount.ok("POST issue/shop", inHours(2));
    expect(await mount.error("POST issue/shop", inHours(3))).toContain("not_after_bound");
  });

  it("may exceed it in a role that permits that, also after a write that omits the field", async () => {
    await write({ not_after_bound: "permit" });
    expect(await write()).toMatchObject({ not_after_bound: "permit" });
    expect(await mount.error("POST issue/shop", inHours(3))).toBe(undefined);
  });
});
