import { execFileSync } from "node:child_process";
import { once } from "node:events";
import { createServer, type RequestListener, type Server } from "node:http";
import { createServer as createHttpsServer } from "node:https";
import type { AddressInfo } from "node:net";
import { fromUtf8 } from "@strongroom/runtime";
import { describe, expect, it, onTestFinished } from "vitest";
import { type HttpRequest, sendHttp } from "./http.ts";

async function listen(server: Server): Promise<string> {
  await once(server.listen(0, "127.0.0.1"), "listening");
  onTestFinished(() => server.close().closeAllConnections());
  return `127.0.0.1:${(server.address() as AddressInfo).port}`;
}

const serve = async (handler: RequestListener): Promise<string> => `http://${await listen(createServer(handler))}`;

async function text(url: string, more: Partial<HttpRequest> = {}): Promise<string> {
  const { status, body } = await sendHttp({ method: "GET", url, signal: AbortSignal.timeout(60_000), ...more });
  return `${status} ${fromUtf8(body)}`;
}

describe("sendHttp", () => {
  it("follows a redirect within the origin, with the body", async () => {
    const url = await serve((request, response) => {
      if (request.url === "/new") request.pipe(response.writeHead(418));
      else response.writeHead(307, { location: "/new" }).end();
    });
    expect(await text(url, { method: "DELETE", body: "é" })).toBe("418 é");
  });

  it("refuses a redirect to another origin, and names neither path nor query", async () => {
    let reached = 0;
    const other = await serve((_request, response) => response.end(String(++reached)));
    const url = await serve((_request, response) => response.writeHead(302, { location: other }).end());
    await expect(text(`${url}/secret?secret`)).rejects.toMatchObject({
      message: `${url}: the server redirects to another origin: configure the final address`,
    });
    expect(reached).toBe(0);
  });

  it("ends a loop of redirects", async () => {
    const url = await serve((_request, response) => response.writeHead(302, { location: "/" }).end());
    await expect(text(url)).rejects.toThrow("more than 5 times");
  });

  it("refuses a response above the limit before it ends", async () => {
    const url = await serve((_request, response) => response.write("x".repeat(11)));
    await expect(text(url, { maxResponseBytes: 10 })).rejects.toThrow("larger than 10 bytes");
  });

  it("stops waiting for a body when the signal is aborted", async () => {
    const url = await serve((_request, response) => response.write("x"));
    await expect(text(url, { signal: AbortSignal.timeout(50) })).rejects.toThrow("did not answer in time");
  });

  it("verifies the certificate against the URL's host, not the Host header", async () => {
    const command = "req -x509 -newkey ed25519 -nodes -keyout - -subj /CN=server -addext subjectAltName=IP:127.0.0.1";
    const pem = execFileSync("openssl", command.split(" "), { encoding: "utf8", stdio: "pipe" });
    const server = createHttpsServer({ cert: pem, key: pem }, ({ headers }, response) => response.end(headers.host));
    const url = `https://${await listen(server)}`;
    const headers = { host: "other.example" };
    expect(await text(url, { headers, tls: { ca: pem } })).toBe("200 other.example");
    expect(await text(url, { headers, tls: { insecure: true } })).toBe("200 other.example");
    await expect(text(url)).rejects.toMatchObject({ unsent: true });
    await expect(text(url, { tls: { ca: pem, serverName: "other.example" } })).rejects.toThrow("was not accepted");
  });
});
