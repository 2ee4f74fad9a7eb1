/** The servers on loopback that links and webhooks send values to. */

import { AzureServer, startApi, type TestRequest, type TestResponse } from "@strongroom/cloud/testing";
import { markersIn } from "../markers.ts";

export interface Delivery {
  readonly way: "link" | "webhook";
  /** The secret's name in the vault, or its path in the call of a webhook. */
  readonly name: string;
  readonly markers: readonly string[];
}

export class Outside {
  readonly vault = new AzureServer();
  webhookUrl = "";
  /** The number of calls of the approvals webhook, which has the same address. */
  notices = 0;
  /** Runs once, when the next value has arrived. If it returns a response, that replaces the server's. */
  fault: (() => TestResponse | undefined) | undefined;
  readonly #onDelivery: (delivery: Delivery) => void;
  #closeWebhook = async (): Promise<void> => {};

  constructor(onDelivery: (delivery: Delivery) => void) {
    this.#onDelivery = onDelivery;
  }

  async listen(): Promise<void> {
    this.vault.fault = (request) => this.#receive("link", request.url.pathname.split("/")[2] ?? "", request);
    await this.vault.listen();
    const webhook = await startApi((request) => {
      const { type, path } = JSON.parse(request.body) as { readonly type?: string; readonly path: string };
      if (type?.startsWith("approval.")) this.notices++;
      return this.#receive("webhook", path, request) ?? { status: 200, json: {} };
    });
    [this.webhookUrl, this.#closeWebhook] = [webhook.url, webhook.close];
  }

  async close(): Promise<void> {
    await Promise.all([this.vault.close(), this.#closeWebhook()]);
  }

  #receive(way: Delivery["way"], name: string, request: TestRequest): TestResponse | undefined {
    const markers = markersIn(JSON.stringify(request));
    if (markers.length === 0) return undefined;
    this.#onDelivery({ way, name, markers });
    const { fault } = this;
    this.fault = undefined;
    return fault?.();
  }
}
