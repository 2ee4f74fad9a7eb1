/** A TXT record with the hash of the key authorization (RFC 8555 §8.4). */
import { hash } from "node:crypto";
import { AcmeProblem } from "../problem.ts";
import type { Validator } from "./challenge.ts";
import { textRecordsOf } from "./resolver.ts";

export const validateDns: Validator = async ({ host, keyAuthorization }, attempt) => {
  const name = `_acme-challenge.${host}`;
  const records = await textRecordsOf(name, attempt);
  if (!records.includes(hash("sha256", keyAuthorization, "base64url")))
    throw new AcmeProblem("incorrectResponse", `no TXT record of ${name} has the expected value`);
};
