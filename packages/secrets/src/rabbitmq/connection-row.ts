/** The stored connection to a RabbitMQ server. */

import { SingleRow } from "@strongroom/logical";
import { RetiredSettings } from "../common/retired-settings.ts";

/** `config/connection`. */
export interface ConnectionRow {
  /** Of the management plugin, without a slash at the end. */
  readonly uri: string;
  readonly username: string;
  readonly password: string;
  readonly passwordPolicy: string;
  readonly usernameTemplate: string;
  /** Certificates in PEM; "" for the system's. */
  readonly tlsCa: string;
}

export const RETIRED: RetiredSettings<ConnectionRow> = new RetiredSettings({
  read: (storage) => CONNECTION.read(storage),
  serverOf: ({ uri }) => uri,
});

export const CONNECTION: SingleRow<ConnectionRow> = new SingleRow({
  path: "config/connection",
  format: 1,
  cached: true,
  missing: "no RabbitMQ server is configured: write config/connection",
});
