/** `sys/namespaces` and `sys/internal/ui/namespaces`: lists of the namespaces below the request's. */

import { namespaceOf } from "@strongroom/core/common";
import { type CoreServices, defineSystemPath, type SystemPath } from "@strongroom/core/endpoint";
import { isScan } from "@strongroom/logical";
import { namespaceBody } from "./namespace-body.ts";

export function namespacesPath({ namespaces }: Pick<CoreServices, "namespaces">): SystemPath {
  return defineSystemPath({
    pattern: "namespaces",
    access: "policy",
    operations: {
      list: {
        summary: "List the children of this namespace.",
        scans: true,
        handler: ({ transaction, request }) => {
          const own = namespaceOf(transaction);
          const tree = namespaces.tree(transaction, "read");
          const bodies = new Map(
            (isScan(request) ? tree.descendants(own) : tree.children(own)).map((namespace) => [
              namespace.path.slice(own.path.length),
              namespaceBody(namespace, namespaces.details(transaction, namespace)),
            ]),
          );
          if (bodies.size === 0) return { kind: "not-found" };
          return { kind: "data", data: { key_info: bodies, keys: [...bodies.keys()] } };
        },
      },
    },
    synopsis: "The children of this namespace.",
    description: "The method SCAN lists all descendants.",
  });
}

export function internalUiNamespacesPath({
  namespaces,
  policies,
}: Pick<CoreServices, "namespaces" | "policies">): SystemPath {
  return defineSystemPath({
    pattern: "internal/ui/namespaces",
    access: "authenticated",
    operations: {
      read: {
        summary: "Show the child namespaces that the token may see.",
        handler: ({ transaction, token }) => {
          const own = namespaceOf(transaction);
          const acl = policies.aclOf(transaction, token, "read");
          const children = namespaces.tree(transaction, "read").children(own);
          const keys = children.map(({ path }) => path.slice(own.path.length)).filter((name) => acl.reaches(name));
          return { kind: "data", data: { keys } };
        },
      },
    },
    synopsis: "The child namespaces that the token may see.",
    description: "Web consoles use this path. It returns the children in which the token's policies grant anything.",
  });
}
