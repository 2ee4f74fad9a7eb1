import { once } from "node:events";
import { type AddressInfo, connect, createServer, type Server, type Socket } from "node:net";
import { createServer as createTlsServer } from "node:tls";
import { LOCALHOST_CERTIFICATE as cert, LOCALHOST_KEY as key } from "@strongroom/api/testing";
import {
  CONNECTION_FIELDS,
  type ConnectionSettings,
  checkConnection,
  type Directory,
  DirectoryError,
  withDirectory,
} from "@strongroom/ldap";
import { boundedWait, defaultSettings } from "@strongroom/logical";
import fc from "fast-check";
import { describe, expect, it, onTestFinished } from "vitest";
import { dnOf, GROUPS, PASSWORD, PEOPLE, person, Slapd } from "./slapd.ts";

const slapd = new Slapd([
  ...Array.from({ length: 30 }, (_, i) => person(`many${i}`)),
  `dn: uid=link,${GROUPS}\nobjectClass: alias\nobjectClass: extensibleObject\naliasedObjectName: ${dnOf("ada")}`,
]);

type Changes = Partial<ConnectionSettings>;

const settings = (changes: Changes) => ({ ...defaultSettings(CONNECTION_FIELDS), url: slapd.url, ...changes });
const use = <T>(changes: Changes, work: (directory: Directory) => Promise<T>) =>
  withDirectory(settings(changes), boundedWait(undefined), work);
const bind = (changes: Changes, password = PASSWORD) =>
  use(changes, (directory) => directory.accepts({ dn: dnOf("ada"), password }));
const search = (changes: Changes, base: string, filter: string) =>
  use(changes, (directory) => directory.search({ base, filter }));

async function listen(server: Server, host = "127.0.0.1"): Promise<string> {
  server.on("connection", (socket: Socket) => socket.on("error", () => undefined));
  await once(server.listen(0, host), "listening");
  onTestFinished(() => void server.close());
  return `${host}:${(server.address() as AddressInfo).port}`;
}

/** The URL of a server that treats the first request in this way. */
const answering = async (answer: (socket: Socket) => unknown) =>
  `ldap://${await listen(createServer((socket) => socket.once("data", () => answer(socket))))}`;

function forward(client: Socket): void {
  const server = connect(slapd.port, "127.0.0.1");
  for (const socket of [client, server]) socket.on("error", () => undefined);
  client
    .on("close", () => server.destroy())
    .pipe(server)
    .pipe(client);
}

describe("a connection to a directory", () => {
  it("is one of at most 32 of its mount, and a server that hangs delays no other mount", async () => {
    const held: Socket[] = [];
    const [url, deadline] = [await answering((socket) => held.push(socket)), new AbortController()];
    const logIn = (uuid: string, changes: Changes, signal: AbortSignal) =>
      withDirectory(settings(changes), { signal, mount: { uuid } }, (directory) =>
        directory.accepts({ dn: dnOf("ada"), password: PASSWORD }),
      );
    const logins = Array.from({ length: 300 }, () => logIn("a", { url }, deadline.signal).catch(String));
    await expect.poll(() => held.length).toBe(32);
    expect(await logIn("b", {}, AbortSignal.timeout(60_000))).toBe(true);
    logins.push(logIn("b", { url }, deadline.signal).catch(String));
    await expect.poll(() => held.length).toBe(33);
    deadline.abort();
    for (const outcome of await Promise.all(logins)) expect(outcome).toContain("did not answer in time");
    const afterwards = Array.from({ length: 40 }, () => logIn("a", {}, AbortSignal.timeout(60_000)));
    expect(new Set(await Promise.all(afterwards))).toEqual(new Set([true]));
  });

  it("accepts the right password only, though the server accepts an empty one", async () => {
    await use({}, (directory) => directory.bind({ dn: dnOf("ada"), password: "" }));
    expect([await bind({}), await bind({}, "wrong"), await bind({}, "")]).toEqual([true, false, false]);
  });

  it("verifies the issuer and the name of the certificate after StartTLS", async () => {
    expect(await bind({ starttls: true, certificate: cert })).toBe(true);
    await expect(bind({ starttls: true })).rejects.toThrow("certificate was not accepted");
    const url = `ldap://${await listen(createServer(forward), "127.0.0.2")}`;
    await expect(bind({ url, starttls: true, certificate: cert })).rejects.toThrow("ERR_TLS_CERT_ALTNAME_INVALID");
    expect(await bind({ url, starttls: true, insecure_tls: true })).toBe(true);
  });

  it("does not continue without TLS if StartTLS is refused", async () => {
    const url = await answering((socket) => socket.write("300c02010178070a010204000400", "hex"));
    await expect(bind({ url, starttls: true })).rejects.toThrow("StartTLS failed: protocolError (2)");
  });

  it("shows a client certificate over ldaps", async () => {
    const url = `ldaps://${await listen(createTlsServer({ cert, key, ca: cert, requestCert: true }, forward))}`;
    expect(await bind({ url, certificate: cert, client_tls_cert: cert, client_tls_key: key })).toBe(true);
    await expect(bind({ url, certificate: cert })).rejects.toThrow(DirectoryError);
  });

  it("skips servers that close the connection or hang", async () => {
    const urls = [await answering((socket) => socket.destroy()), await answering(() => undefined), slapd.url];
    expect(await bind({ url: urls.join(", ") })).toBe(true);
  });

  it("reports a change without an answer as uncertain", async () => {
    const url = await answering(() => undefined);
    const change = use({ url, request_timeout: 1 }, (directory) => directory.change({ kind: "delete", dn: "cn=x" }));
    const message = `${url}: delete "cn=x" failed: the server did not answer in time`;
    await expect(change).rejects.toMatchObject({ outcome: "unknown", message });
  });

  it("reads all pages, and never returns a part of the results", async () => {
    await expect(search({}, PEOPLE, "(uid=many*)")).rejects.toThrow("sizeLimitExceeded");
    expect(await search({ max_page_size: 7 }, PEOPLE, "(uid=many*)")).toHaveLength(30);
  });

  it("follows aliases only if configured", async () => {
    expect(await search({}, GROUPS, "(uid=ada)")).toEqual([]);
    expect(await search({ dereference_aliases: "always" }, GROUPS, "(uid=ada)")).toMatchObject([{ dn: dnOf("ada") }]);
  });

  it.each([
    ["30847fffffff", "larger than 4 MiB"],
    ["485454502f312e31", "not LDAP"],
    ["3009020101640404003005", "not LDAP"],
    ["300c02010961070a010004000400", "not LDAP"],
    ["300c02010161070a01", "closed the connection"],
  ])("refuses the answer %s: %s", async (hex, reason) => {
    await expect(bind({ url: await answering((socket) => socket.end(hex, "hex")) })).rejects.toThrow(reason);
  });

  it("fails with a typed error for any damaged entry", async () => {
    const entry = Buffer.from("3014020101640f040178300a30080401613103040162", "hex");
    let answer: Uint8Array = entry;
    const url = await answering((socket) => socket.end(answer));
    const property = fc.asyncProperty(fc.nat(entry.length - 1), fc.nat(255), async (at, byte) => {
      answer = entry.with(at, byte);
      await expect(search({ url }, PEOPLE, "(uid=ada)")).rejects.toThrow(DirectoryError);
    });
    await fc.assert(property, { seed: 1 });
  });

  it.each<[Changes, string]>([
    [{ url: "ldap://user:secret@localhost" }, "url must be"],
    [{ tls_max_version: "tls11" }, "older than tls_min_version"],
    [{ certificate: "text" }, "certificate in PEM"],
    [{ client_tls_cert: cert, client_tls_key: "text" }, "its key in PEM"],
  ])("refuses invalid settings (%#)", (changes, reason) => {
    expect(() => checkConnection(settings(changes))).toThrow(reason);
  });
});
