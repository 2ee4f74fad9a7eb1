import type { ReactNode } from "react";
import { mountOf, useMounts } from "../api/node.ts";

/** The result gives `secret/db` for `secret/data/db`, and any other path of the API as it is. */
export function useSecretName(): (path: string) => string {
  const stores = useMounts().data?.stores ?? [];
  return (path) => {
    const store = mountOf(stores, path);
    const values = `${store?.path}data/`;
    if (store?.options?.version !== "2" || !path.startsWith(values)) return path;
    // A bare secret/* would include the engine's other routes.
    return store.path + (path === `${values}*` ? "* (data)" : path.slice(values.length));
  };
}

export function SecretName({ path }: { readonly path: string }): ReactNode {
  return useSecretName()(path);
}
