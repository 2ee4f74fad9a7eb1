/** The kinds of credentials, and their settings in `credential_config`: checked, completed and shown. */

import { createPrivateKey, X509Certificate } from "node:crypto";
import { invalidField, type JsonValue, LogicalError, readPemField } from "@strongroom/logical";
import { plainPem } from "@strongroom/x509/pem";
import { parseUsernameTemplate } from "../common/username-template.ts";
import type { CredentialType } from "./driver.ts";
import type { CredentialConfig } from "./role-row.ts";

type Settings = Readonly<Record<string, string>>;

/** The sizes of a key by its type, the default first. */
const KEY_BITS: Readonly<Record<string, readonly string[]>> = {
  rsa: ["2048", "3072", "4096"],
  ec: ["256", "224", "384", "521"],
  ed25519: ["0"],
};
const SIGNATURE_BITS = ["256", "384", "512"];
const NUMBERS: ReadonlySet<string> = new Set(["key_bits", "signature_bits"]);

export const PASSWORD: CredentialConfig = { type: "password", settings: {} };

/** The settings of all kinds but the authority's key. */
export const PUBLIC_SETTINGS: readonly string[] = [
  "password_policy",
  "key_bits",
  "format",
  "key_type",
  "signature_bits",
  "common_name_template",
  "ca_cert",
];

/** Returns the settings with their defaults. Throws `LogicalError`. */
const KINDS: Readonly<Record<CredentialType, (given: Settings) => Settings>> = {
  password: ({ password_policy = "", ...others }) => {
    refuseUnknown("password", others);
    return password_policy === "" ? {} : { password_policy };
  },
  rsa_private_key: ({ key_bits, format = "pkcs8", ...others }) => {
    refuseUnknown("rsa_private_key", others);
    if (format !== "pkcs8") throw invalid(`invalid format: ${format}`);
    return { key_bits: oneOf(KEY_BITS["rsa"], key_bits, "key_bits"), format };
  },
  client_certificate: (given) => {
    const {
      key_type = "",
      key_bits,
      signature_bits,
      common_name_template = "",
      ca_cert,
      ca_private_key,
      ...others
    } = given;
    refuseUnknown("client_certificate", others);
    const sizes = Object.hasOwn(KEY_BITS, key_type) ? KEY_BITS[key_type] : undefined;
    if (sizes === undefined) throw invalid("invalid key_type: it must be rsa, ec or ed25519");
    parseUsernameTemplate(common_name_template);
    return {
      ...(common_name_template === "" ? {} : { common_name_template }),
      ...authorityOf(ca_cert, ca_private_key),
      key_type,
      key_bits: key_type === "ed25519" ? "0" : oneOf(sizes, key_bits, "key_bits"),
      signature_bits: oneOf(SIGNATURE_BITS, signature_bits, "signature_bits"),
    };
  },
};

export const CREDENTIAL_TYPES: readonly string[] = Object.keys(KINDS);

/**
 * Parses a role's type of credential and its settings. Throws `LogicalError` for an unknown type or for settings that
 * it does not have.
 */
export function credentialConfig(type: string, given: Settings): CredentialConfig {
  if (!Object.hasOwn(KINDS, type)) throw invalidField(`invalid credential_type ${JSON.stringify(type.slice(0, 64))}`);
  return { type, settings: KINDS[type as CredentialType](given) };
}

/** Returns the settings for a response, without the private key of the authority. */
export function shownSettings({ settings }: CredentialConfig): { readonly [name: string]: JsonValue } {
  const shown = Object.entries(settings).filter(([name]) => PUBLIC_SETTINGS.includes(name));
  return Object.fromEntries(shown.map(([name, value]) => [name, NUMBERS.has(name) ? Number(value) : value]));
}

function authorityOf(certificatePem = "", keyPem = ""): Settings {
  if (certificatePem === "" || keyPem === "")
    throw invalid(`missing required ca_${certificatePem === "" ? "cert" : "private_key"}`);
  const ca_cert = plainPem(readPemField("ca_cert", certificatePem, ["certificate"]));
  const ca_private_key = plainPem(readPemField("ca_private_key", keyPem, ["private key"], ["certificate"]));
  let fits = false;
  try {
    const certificate = new X509Certificate(ca_cert);
    fits = certificate.ca && certificate.checkPrivateKey(createPrivateKey(ca_private_key));
  } catch (cause) {
    throw invalid("ca_cert and ca_private_key must be PEM texts", { cause });
  }
  if (!fits) throw invalid("ca_cert must be the certificate of an authority, and ca_private_key its key");
  // OpenSSL reads both later. A certificate in the plain form is stored as it was given, because a read shows it.
  return { ca_cert: certificatePem.trimEnd() === ca_cert.trimEnd() ? certificatePem : ca_cert, ca_private_key };
}

function oneOf(allowed: readonly string[] = [], given = "", name: string): string {
  const [fallback = ""] = allowed;
  const value = given === "" || given === "0" ? fallback : given;
  if (!allowed.includes(value)) throw invalid(`invalid ${name}: it must be ${allowed.toSorted().join(", ")}`);
  return value;
}

function refuseUnknown(type: CredentialType, others: Settings): void {
  const [name] = Object.keys(others);
  if (name !== undefined) throw invalid(`${type} has no setting ${JSON.stringify(name.slice(0, 64))}`);
}

function invalid(reason: string, options?: ErrorOptions): LogicalError {
  return new LogicalError("invalid_field", `credential_config validation failed: ${reason}`, options);
}
