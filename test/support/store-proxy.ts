/** A way to an S3 server on this machine, on which requests can hang or be refused. */
import { createServer, request as httpRequest, type IncomingMessage, type Server } from "node:http";
import type { AddressInfo } from "node:net";
import { SEAWEED_KEYS } from "@strongroom/backup/testing";

/** `unanswered`: the store gets the request, and the client no response. */
export type StoreFault = "hang" | "full" | "unanswered";

const FULL = "<Error><Code>InsufficientStorage</Code><Message>The store is full.</Message></Error>";

export class StoreProxy {
  /** Is asked for each request. */
  fault: (request: IncomingMessage) => StoreFault | undefined = () => undefined;
  readonly #server: Server;

  constructor(storePort: () => number) {
    this.#server = createServer((request, response) => {
      const fault = this.fault(request);
      if (fault === "hang") return;
      if (fault === "full") return void request.resume().on("end", () => response.writeHead(507).end(FULL));
      const { method, url: path, headers } = request;
      const sent = httpRequest({ host: "127.0.0.1", port: storePort(), method, path, headers }, (answer) => {
        if (fault === "unanswered") answer.resume();
        else answer.pipe(response.writeHead(answer.statusCode ?? 500, answer.headers));
      });
      request.on("error", () => sent.destroy()).pipe(sent.on("error", () => response.destroy()));
    });
  }

  listen(): Promise<void> {
    return new Promise((listening) => this.#server.listen(0, "127.0.0.1", listening));
  }

  /** The fields of a schedule, or of a `restore` block, for a folder in the bucket `backups`. */
  location(folder: string): Record<string, string | boolean> {
    return {
      storage_type: "aws-s3",
      path_prefix: folder,
      aws_s3_bucket: "backups",
      aws_s3_endpoint: `http://127.0.0.1:${(this.#server.address() as AddressInfo).port}`,
      aws_s3_force_path_style: true,
      aws_access_key_id: SEAWEED_KEYS.accessKey,
      aws_secret_access_key: SEAWEED_KEYS.secretKey,
    };
  }

  /** Ends the fault, and cuts the requests that hang. */
  repair(): void {
    this.fault = () => undefined;
    this.#server.closeAllConnections();
  }

  close(): void {
    this.#server.close().closeAllConnections();
  }
}
