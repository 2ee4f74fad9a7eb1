/** Says before a deletion that an MFA enforcement names the person or group, for which the server refuses it. */
import type { ReactNode } from "react";
import { Link } from "wouter";
import { useList } from "../../api/queries.ts";
import { useRules } from "../../api/rules.ts";
import { Notice } from "../../components/states.tsx";

export const ENFORCEMENT_LIST = "identity/mfa/login-enforcement/";

interface Subjects {
  readonly name: string;
  readonly identity_group_ids: readonly string[];
  readonly identity_entity_ids: readonly string[];
}

export function Enforced({ id, name }: { readonly id: string; readonly name: string }): ReactNode {
  const { data } = useList<Subjects>(ENFORCEMENT_LIST, { enabled: useRules().may(ENFORCEMENT_LIST, "list") });
  const names = Object.values(data?.key_info ?? {})
    .filter((each) => each.identity_group_ids.includes(id) || each.identity_entity_ids.includes(id))
    .map((each) => each.name);
  if (names.length === 0) return null;
  return (
    <Notice tone="warn">
      Deleting {name} would lift a second factor. First remove {name} from{" "}
      <Link href="/people/mfa">the enforcement {names.join(" and ")}</Link>.
    </Notice>
  );
}
