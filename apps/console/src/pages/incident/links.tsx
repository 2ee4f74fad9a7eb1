/** The addresses of an incident's steps. */
import { UserX } from "lucide-react";
import type { ReactNode } from "react";
import { encodePath, queryString } from "../../api/paths.ts";
import { type Rules, useRules } from "../../api/rules.ts";
import { LinkButton } from "../../components/button.tsx";

/** `path` is the API path at which the secret is read. */
export function incidentHref(path: string): string {
  return `/incident/${encodePath(path)}`;
}

/** True if the token may see the plan. */
export function mayOffboard({ may }: Rules, client: string): boolean {
  return client !== "" && may(`sys/offboard/${client}`, "read") && may(`sys/offboard/${client}`, "sudo");
}

interface OffboardLinkProps {
  /** A name that `strongroom offboard` takes. */
  readonly client: string;
  readonly name: string;
  /** The secret whose incident this is. */
  readonly path: string;
}

/** Leads to the plan of an offboarding. */
export function OffboardLink({ client, name, path }: OffboardLinkProps): ReactNode {
  if (!mayOffboard(useRules(), client)) return null;
  return (
    <LinkButton
      aria-label={`Offboard ${name}`}
      href={incidentHref(path) + queryString({ offboard: client })}
      icon={UserX}
      text="Offboard"
    />
  );
}
