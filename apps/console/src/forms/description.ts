/** The endpoints of a mount, from the server's OpenAPI description. */
import { type UseQueryResult, useQuery } from "@tanstack/react-query";
import { useNamespace } from "../api/location.ts";
import { request } from "../api/request.ts";
import { type Endpoint, endpointOf, type PathItem } from "./endpoint.ts";

export type { Endpoint };

/** Named objects of one kind, such as roles. */
export interface Collection {
  /** The path of an object is this and its name. */
  readonly prefix: string;
  readonly listPath: string;
  readonly endpoint: Endpoint;
}

export interface MountDescription {
  readonly endpoints: readonly Endpoint[];
  readonly collections: readonly Collection[];
  readonly settings: readonly Endpoint[];
}

/**
 * Describes the mount at a path with its final slash. It has no endpoints if the token's policies do not reach it. A plugin describes
 * itself.
 */
export function useDescription(mountPath: string, pluginHash = ""): UseQueryResult<MountDescription> {
  return useQuery({
    queryKey: ["description", mountPath, pluginHash, useNamespace()],
    // The document is large, and no action on the mount changes it.
    staleTime: "static",
    queryFn: async ({ signal }) => {
      if (pluginHash !== "") {
        const [{ pluginEndpoints }, { openapi }] = await Promise.all([
          import("./plugin-endpoints.ts"),
          request<{ openapi?: unknown }>({ operation: "read", path: mountPath, query: { help: "1" }, signal }),
        ]);
        return classified(pluginEndpoints(mountPath, openapi), mountPath);
      }
      const call = { operation: "read", path: "sys/internal/specs/openapi", signal } as const;
      const { paths } = await request<{ paths: Record<string, PathItem> }>(call);
      const items = Object.entries(paths).filter(([path]) => path.startsWith(`/${mountPath}`));
      return classified(
        items.map(([path, item]) => endpointOf(path.slice(1), item)),
        mountPath,
      );
    },
  });
}

/** Puts values in place of a pattern's parameters. */
export function filled(pattern: string, given: (parameter: string) => string): string {
  return pattern.replaceAll(/\{(\w+)\}/g, (_match, name: string) => given(name));
}

/** Turns `static-roles` or `config/urls` into words. */
export function titleOf(name: string): string {
  const words = name.replaceAll(/[/_-]+/g, " ").trim();
  const capitals = words.replaceAll(/\b(?:acme|ca|cel|crl|id|ldap|sts|tls|ttl|url)(?=s?\b)/g, (word) =>
    word.toUpperCase(),
  );
  return capitals.charAt(0).toUpperCase() + capitals.slice(1);
}

function classified(endpoints: readonly Endpoint[], mountPath: string): MountDescription {
  const lists = endpoints.filter(({ operations }) => operations.list).map(({ pattern }) => pattern);
  const editable = endpoints.filter(({ operations, isPublic }) => operations.read && operations.update && !isPublic);
  const collections = editable
    .filter(
      ({ pattern, parameters, operations }) => operations.delete && parameters.length === 1 && pattern.endsWith("}"),
    )
    .map((endpoint) => {
      const prefix = endpoint.pattern.slice(0, endpoint.pattern.lastIndexOf("{"));
      const stem = prefix.slice(0, -1);
      return { prefix, endpoint, listPath: !lists.includes(stem) && lists.includes(`${stem}s`) ? `${stem}s` : stem };
    });
  const isSetting = ({ pattern, parameters }: Endpoint): boolean =>
    parameters.length === 0 && pattern.slice(mountPath.length).includes("config");
  return { endpoints, collections, settings: editable.filter(isSetting) };
}
