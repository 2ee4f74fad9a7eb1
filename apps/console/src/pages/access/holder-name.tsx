import type { ReactNode } from "react";

/** A holder of access, as `sys/policies/who-can` and `sys/policies/diff` name it. */
export interface NamedHolder {
  readonly kind: string;
  /** The holder's namespace below the page's. */
  readonly namespace: string;
  readonly id: string;
  readonly name: string;
  readonly logins?: readonly string[];
  readonly token?: string;
  readonly role?: string;
  readonly expire_time?: string;
  readonly destination?: string;
  readonly owner?: { readonly name: string; readonly entity_id: string } | null;
}

export function HolderName({ holder }: { readonly holder: NamedHolder }): ReactNode {
  const { namespace, id, name, logins = [], token, role, expire_time: until, destination, owner } = holder;
  const details = new Set([...logins, role ?? "", token ? `id ${token}` : "", until ? `until ${until}` : ""]);
  for (const known of ["", name]) details.delete(known);
  return (
    <>
      <div>{namespace + (name || id)}</div>
      {details.size > 0 && <div className="muted small">{[...details].join(" · ")}</div>}
      {destination && (
        <div className="muted small">
          to {destination} · {owner ? `owner ${owner.name || owner.entity_id}` : <strong>no owner</strong>}
        </div>
      )}
    </>
  );
}
