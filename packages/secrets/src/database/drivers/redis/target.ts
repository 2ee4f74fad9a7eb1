/** The fields that a connection to Redis or Valkey has in place of `connection_url`. */

import type { ConnectionOptions } from "node:tls";
import { type FieldSchemas, invalidField } from "@strongroom/logical";
import { tlsOptions } from "@strongroom/network/tls";
import type { ConnectionSettings } from "../../driver.ts";
import { HOST_FIELDS } from "../host-fields.ts";

/** What Terraform's provider sends as `ca_cert` if its configuration has none. */
export const TERRAFORM_NO_CA = "0";

export const REDIS_FIELDS: FieldSchemas = {
  host: { type: "string", description: "The host of a Redis or Valkey server." },
  ...HOST_FIELDS,
  ca_cert: {
    type: "string",
    isCa: true,
    size: "large",
    pem: ["certificate"],
    description: "The certificates, in PEM, of the authorities that the one of Redis or Valkey is checked against.",
  },
};

export interface RedisTarget {
  readonly host: string;
  readonly port: number;
  readonly username: string;
  readonly password: string;
  /** Undefined for a connection without TLS. */
  readonly tls: ConnectionOptions | undefined;
}

/** Reads the address and credentials of the server. Throws `LogicalError` for settings that are missing or invalid. */
export function readTarget(settings: ConnectionSettings): RedisTarget {
  const { extra, username, password } = settings;
  const host = extra.get("host") ?? "";
  const port = Number(extra.get("port") ?? "");
  if (host === "") throw invalidField("host cannot be empty");
  if (!Number.isInteger(port) || port < 1 || port > 65_535) throw invalidField("port must be a number from 1 to 65535");
  if (username === "") throw invalidField("username cannot be empty");
  if (password === "") throw invalidField("password cannot be empty");
  return { host, port, username, password, tls: extra.get("tls") === "true" ? optionsFor(settings, host) : undefined };
}

function optionsFor({ extra, tls }: ConnectionSettings, host: string): ConnectionOptions {
  const given = extra.get("ca_cert");
  const ca = given && given !== TERRAFORM_NO_CA ? given : tls?.ca;
  const insecure = extra.get("insecure_tls") === "true" || tls?.skipVerify;
  try {
    const own = { cert: tls?.certificate, key: tls?.privateKey };
    // The library connects to `host`, so it cannot stand for another address that the certificate must have.
    return { ...tlsOptions(host, { ca, ...own, serverName: tls?.serverName, insecure }), host };
  } catch {
    throw invalidField("ca_cert, tls_certificate and private_key must be PEM, and the key that of the certificate");
  }
}
