/** A server for the open objects to call. One port answers with and without TLS, so that only the scheme has to change. */
import { generateKeyPairSync, type KeyObject } from "node:crypto";
import { once } from "node:events";
import { createServer as createHttpServer, type RequestListener } from "node:http";
import { createServer as createHttpsServer } from "node:https";
import { type AddressInfo, createServer, type Socket } from "node:net";
import { CA, newCertificate } from "@strongroom/x509/testing";
import type { World } from "./open-objects.ts";

export interface Provider extends World, Disposable {
  /** Its public part is at `/keys`. */
  readonly signingKey: KeyObject;
}

/** The account whose token the server accepts, as Kubernetes' API server, in a review for this audience. */
export const POD = { namespace: "shop", name: "web", uid: "1", audience: "vendor" } as const;

const TLS_HANDSHAKE = 0x16;

/** At other paths than those for keys and reviews, it answers as RabbitMQ does to its administrator. */
export async function startProvider(): Promise<Provider> {
  const { cert, key } = newCertificate("/CN=provider", { extensions: [CA, "subjectAltName=IP:127.0.0.1"] });
  const { publicKey, privateKey } = generateKeyPairSync("ec", { namedCurve: "P-256" });
  const keys = [{ ...publicKey.export({ format: "jwk" }), alg: "ES256", use: "sig" }];
  const bodyFor = (url: string, sent: string): object => {
    if (url === "/keys") return { keys };
    if (!url.endsWith("/tokenreviews")) return { name: "admin", tags: ["administrator"] };
    const user = { username: `system:serviceaccount:${POD.namespace}:${POD.name}`, uid: POD.uid };
    return { status: { authenticated: sent.includes(`"${POD.audience}"`), user, audiences: [POD.audience] } };
  };
  const answer: RequestListener = (request, response) => {
    const chunks: Buffer[] = [];
    request.on("data", (chunk: Buffer) => chunks.push(chunk));
    request.on("end", () => {
      response.setHeader("content-type", "application/json");
      response.end(JSON.stringify(bodyFor(request.url ?? "", Buffer.concat(chunks).toString())));
    });
  };
  const [plain, secure] = [createHttpServer(answer), createHttpsServer({ cert, key }, answer)];
  const sockets = new Set<Socket>();
  const server = createServer((socket) => {
    sockets.add(socket.on("error", () => socket.destroy()));
    socket.once("data", (first: Buffer) => {
      socket.pause().unshift(first);
      (first[0] === TLS_HANDSHAKE ? secure : plain).emit("connection", socket);
      process.nextTick(() => socket.resume());
    });
  });
  await once(server.listen(0, "127.0.0.1"), "listening");
  return {
    ca: cert,
    provider: `127.0.0.1:${(server.address() as AddressInfo).port}`,
    signingKey: privateKey,
    [Symbol.dispose]() {
      server.close();
      for (const socket of sockets) socket.destroy();
    },
  };
}
