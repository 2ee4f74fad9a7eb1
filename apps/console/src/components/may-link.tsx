import type { ReactNode } from "react";
import { Link } from "wouter";
import { useRules } from "../api/rules.ts";

interface MayLinkProps {
  /** The API path that the linked page reads. */
  readonly path: string;
  /** The capability that the page needs there, or several of which one is enough. */
  readonly needs: string | readonly string[];
  readonly href: string;
  readonly children: ReactNode;
}

/** A link if the token may open its page, and otherwise only its text. */
export function MayLink({ path, needs, href, children }: MayLinkProps): ReactNode {
  return useRules().may(path, ...[needs].flat()) ? <Link href={href}>{children}</Link> : <span>{children}</span>;
}
