import type { ReactNode } from "react";
import { mountOf, useMounts } from "../api/node.ts";

/** Shows `secret/db` for `secret/data/db`, and any other path of the API as it is. */
export function SecretName({ path }: { readonly path: string }): ReactNode {
  const store = mountOf(useMounts().data?.stores ?? [], path);
  const values = `${store?.path}data/`;
  return store?.options?.version === "2" && path.startsWith(values) ? store.path + path.slice(values.length) : path;
}
