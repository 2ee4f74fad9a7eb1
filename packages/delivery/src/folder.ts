/** Reads all secrets of a folder, so that a consumer follows those that are added and removed. */
import { parseExactly } from "@strongroom/runtime";
import type { NamedValues } from "@strongroom/runtime/env-file";
import type { Reader, Secret } from "./types.ts";

/** `folder` ends in a slash. Subfolders are left out: they are often alternatives, such as dev and prod. */
export async function readFolder(reader: Pick<Reader, "list" | "secret">, folder: string): Promise<NamedValues[]> {
  const paths = (await reader.list(folder)).flatMap((name) => (name.endsWith("/") ? [] : folder + name));
  const secrets = await Promise.all(
    paths.map((path) => reader.secret(path, undefined, { isName: true, method: "GET" })),
  );
  return paths.flatMap((path, i) => {
    // A deleted secret is still listed.
    const data = valuesOf(secrets[i]);
    return data === undefined ? [] : { path, data };
  });
}

/** Returns the keys and values of a secret, with the exact digits of numbers. */
export function valuesOf(secret: Secret | undefined): NamedValues["data"] | undefined {
  const { data } = (secret === undefined ? {} : parseExactly(secret.json)) as { data?: NamedValues["data"] | null };
  return ((secret?.kvVersion === 2 ? data?.["data"] : data) ?? undefined) as NamedValues["data"] | undefined;
}
