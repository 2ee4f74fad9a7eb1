import type { ReactNode } from "react";
import { Link } from "wouter";
import { encodePath, queryString } from "../../api/paths.ts";

export function policyHref(name: string): string {
  return `/access/policies/${encodePath(name)}`;
}

interface PolicyLinkProps {
  readonly policy: string;
  readonly line?: number;
  /** The policy's namespace, if it is not the page's. */
  readonly namespace?: string | undefined;
}

/** Names a policy, and opens it at a line. The root policy has no text. */
export function PolicyLink({ policy, line = 0, namespace }: PolicyLinkProps): ReactNode {
  if (policy === "root") return policy;
  return (
    <Link href={policyHref(policy) + queryString({ line: line || undefined, namespace })}>
      {line > 0 ? `${policy}, line ${line}` : policy}
    </Link>
  );
}
