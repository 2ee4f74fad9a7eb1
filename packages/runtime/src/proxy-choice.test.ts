import { describe, expect, it } from "vitest";
import { proxyFor } from "./proxy-choice.ts";

const isProxied = (host: string, NO_PROXY = ""): boolean =>
  proxyFor(new URL(`https://${host}`), { HTTPS_PROXY: "proxy.test:3128", NO_PROXY }) !== undefined;

describe("proxyFor", () => {
  it("takes the variable of the scheme, in upper or lower case", () => {
    const environment = { https_proxy: "one.test:3128", HTTP_PROXY: "https://two.test" };
    expect(proxyFor(new URL("https://shop.test"), environment)?.origin).toBe("http://one.test:3128");
    expect(proxyFor(new URL("http://shop.test"), environment)?.origin).toBe("https://two.test");
    expect(proxyFor(new URL("http://shop.test"), { HTTPS_PROXY: "one.test" })).toBe(undefined);
  });

  it.each(["localhost", "LOCALHOST.:8200", "127.9.0.1", "[::1]", "[::ffff:127.0.0.1]"])("has none for %s", (host) => {
    expect(isProxied(host)).toBe(false);
  });

  it.each([
    ["bank.test, Shop.test,", "shop.test", "workshop.test"],
    ["shop.test", "api.shop.test", "shop.test.example"],
    [".shop.test", "api.shop.test", "shop.test"],
    ["*.shop.test", "api.shop.test", "shop.test"],
    ["shop.test:443", "shop.test", "shop.test:8443"],
    ["192.0.2.1", "192.0.2.1:6443", "192.0.2.10"],
    ["192.0.2.0/25,192.0.2.0/99", "192.0.2.127", "192.0.2.128"],
    ["2001:db8::/64", "[2001:db8::5]", "[2001:db8:1::5]"],
    ["[2001:db8::5]:443", "[2001:db8::5]", "[2001:db8::5]:444"],
  ])("with NO_PROXY=%s has none for %s, but one for %s", (exceptions, direct, proxied) => {
    expect([isProxied(direct, exceptions), isProxied(proxied, exceptions)]).toEqual([false, true]);
  });

  it("has none with NO_PROXY=*", () => {
    expect(isProxied("shop.test", "*")).toBe(false);
  });

  it("refuses another kind of proxy, without repeating its URL", () => {
    expect(() => proxyFor(new URL("https://shop.test"), { HTTPS_PROXY: "socks5://ada:secret@proxy.test" })).toThrow(
      /^HTTPS_PROXY of the node is not an http or https URL$/,
    );
  });
});
