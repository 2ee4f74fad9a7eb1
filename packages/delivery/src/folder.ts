/** Reads all secrets of a folder, so that a consumer follows those that are added and removed. */
import type { HeldSecret } from "@strongroom/client/http";
import { parseExactly } from "@strongroom/json/exact";
import type { NamedValues } from "@strongroom/variables";
import type { Reader, Secret } from "./types.ts";

export interface ReportedValues extends NamedValues {
  readonly report?: HeldSecret | undefined;
}

/** `folder` ends in a slash. Subfolders are left out: they are often alternatives, such as dev and prod. */
export async function readFolder(reader: Pick<Reader, "list" | "secret">, folder: string): Promise<ReportedValues[]> {
  const names = await reader.list(folder, { readsAll: true });
  const paths = names.flatMap((name) => (name.endsWith("/") ? [] : folder + name));
  const secrets = await Promise.all(
    paths.map((path) => reader.secret(path, undefined, { isName: true, method: "GET" })),
  );
  return paths.flatMap((path, i) => {
    // A deleted secret is still listed.
    const data = valuesOf(secrets[i]);
    return data === undefined ? [] : { path, data, report: secrets[i]?.report };
  });
}

/** Returns the names in the response to a list, sorted. */
export function namesIn(list: Secret | undefined): readonly string[] {
  const keys = list?.data["keys"];
  return Array.isArray(keys) ? keys.map(String).sort() : [];
}

/** False for a secret of KV version 2 that is missing or deleted. */
export function hasValues(secret: Secret | undefined): boolean {
  return secret?.data["data"] != null;
}

/** Returns the keys and values of a secret, with the exact digits of numbers. */
export function valuesOf(secret: Secret | undefined): NamedValues["data"] | undefined {
  const { data } = (secret === undefined ? {} : parseExactly(secret.json)) as { data?: NamedValues["data"] | null };
  return ((secret?.kvVersion === 2 ? data?.["data"] : data) ?? undefined) as NamedValues["data"] | undefined;
}

/** Returns the response of a KV secret with further keys. */
export function withValues(secret: Secret, more: NamedValues["data"]): string {
  const body = parseExactly(secret.json) as { readonly data?: object };
  const values = { ...valuesOf(secret), ...more };
  return JSON.stringify({ ...body, data: secret.kvVersion === 2 ? { ...body.data, data: values } : values });
}
