import { fstatSync, mkdirSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { VirtualTime } from "@strongroom/runtime/testing";
import { afterAll, describe, expect, it } from "vitest";
import { findAccess } from "./access.ts";

const folder = mkdtempSync(join(tmpdir(), "strongroom-access-"));
afterAll(() => rmSync(folder, { recursive: true }));

function file(name: string, content: string | object): string {
  const path = join(folder, name);
  mkdirSync(dirname(path), { recursive: true });
  writeFileSync(path, typeof content === "string" ? content : JSON.stringify(content));
  return path;
}

const config = (user: object, cluster: object = {}): object => ({
  "current-context": "one",
  contexts: [{ name: "one", context: { cluster: "c", user: "u", namespace: "shop" } }],
  clusters: [{ name: "c", cluster: { server: "https://127.0.0.1:1", ...cluster } }],
  users: [{ name: "u", user }],
});
const open = (KUBECONFIG: string, time = new VirtualTime()) => findAccess({ environment: { KUBECONFIG } }, time);

describe("findAccess", () => {
  it("follows the token of a pod when the kubelet replaces it", async () => {
    for (const name of ["token", "ca.crt", "namespace"]) file(`pod/${name}`, `${name}\n`);
    const time = new VirtualTime();
    const environment = { KUBERNETES_SERVICE_HOST: "::1", KUBERNETES_SERVICE_PORT: "6443" };
    const access = await findAccess({ environment, podFolder: join(folder, "pod") }, time);
    expect(await access.server()).toEqual({ host: "https://[::1]:6443", caCert: "ca.crt\n", token: "token" });
    file("pod/token", "second");
    time.advance(60_000);
    expect(await access.server()).toMatchObject({ token: "second" });
    file("pod/token", "third");
    access.forget();
    expect([access.namespace, (await access.server()).token]).toEqual(["namespace", "third"]);
  });

  it("prefers the kubeconfig in its home to the pod, unless that chooses no context", async () => {
    for (const name of ["token", "ca.crt", "namespace"]) file(`runner/${name}`, "runner");
    const HOME = join(folder, "runner");
    const find = () =>
      findAccess({ environment: { HOME, KUBERNETES_SERVICE_HOST: "::1" }, podFolder: HOME }, new VirtualTime());
    file("runner/.kube/config", config({}, { "proxy-url": "socks5://127.0.0.1" }));
    expect(await (await find()).server()).toMatchObject({
      host: "https://127.0.0.1:1",
      proxy: new URL("socks5://127.0.0.1:1080"),
    });
    file("runner/.kube/config", "");
    expect((await find()).namespace).toBe("runner");
  });

  it("gives a credential plugin its own error output, for prompts and reasons", async () => {
    const script = "console.log(JSON.stringify({ status: { token: String(fs.fstatSync(2).ino) } }))";
    const access = await open(file("prompting", config({ exec: { command: process.execPath, args: ["-e", script] } })));
    expect((await access.server()).token).toBe(String(fstatSync(2).ino));
  });

  it("merges several files, and finds relative paths beside the file that names them", async () => {
    for (const name of ["ca", "key", "token"]) file(`second/${name}`, `${name} text`);
    const user = { tokenFile: "token", "client-key": "key", "client-certificate-data": btoa("cert text") };
    const first = file("first/config", { contexts: [{ name: "one", context: { cluster: "c", user: "u" } }] });
    const second = file("second/config", config(user, { "certificate-authority": "ca", "tls-server-name": "api" }));
    const access = await open([join(folder, "missing"), first, second].join(":"));
    expect(access.namespace).toBe("default");
    expect(await access.server()).toMatchObject({
      caCert: "ca text",
      token: "token text",
      tls: { cert: "cert text", key: "key text", serverName: "api", insecure: false },
    });
  });

  it("runs a credential plugin again only when its token is about to expire", async () => {
    const time = new VirtualTime(Date.UTC(2030, 0, 1));
    const script = `console.log(JSON.stringify({ status: {
      token: process.env.PREFIX + process.pid, expirationTimestamp: "2030-01-01T00:10:00Z" } }))`;
    const exec = { command: process.execPath, args: ["-e", script], env: [{ name: "PREFIX", value: "pid-" }] };
    const access = await open(file("plugin", config({ exec })), time);
    const { token } = await access.server();
    expect(token).toMatch(/^pid-\d+$/);
    time.advance(9 * 60_000);
    expect((await access.server()).token).toBe(token);
    time.advance(45_000);
    expect((await access.server()).token).not.toBe(token);
  });

  it.each([
    [config({ exec: { command: "./none", installHint: "Install it." } }), "cannot be started (ENOENT)\nInstall it."],
    [
      config({ exec: { command: "/bin/sh", args: ["-c", "echo hidden; exit 7"] } }),
      /sh gave no credentials \(exit code 7\)$/,
    ],
    [config({}, { "proxy-url": "ftp://a:hidden@127.0.0.1" }), /^proxy-url in the kubeconfig must be[^@]*$/],
    [config({ as: "root" }), '"as" in the kubeconfig is not supported'],
    [{ ...config({}), users: [] }, 'the kubeconfig has no user "u"'],
    ['token: "hidden', /^the kubeconfig \S+ is not valid YAML$/],
  ])("refuses %j", async (content, message) => {
    await expect(open(file("bad", content))).rejects.toThrow(message);
  });
});
