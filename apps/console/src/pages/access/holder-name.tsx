import type { NamedHolder } from "@strongroom/workflows/responses";
import type { ReactNode } from "react";
import { encodePath } from "../../api/paths.ts";
import { shownName } from "../../api/people.ts";
import { MayLink } from "../../components/may-link.tsx";
import { GroupLink, PersonLink } from "../../components/references.tsx";
import { Until } from "../../components/time.tsx";

export function holderName({ kind, namespace, id, name, logins = [] }: NamedHolder): string {
  return namespace + ((kind === "entity" ? shownName(name, logins[0]) : name) || id);
}

export function HolderName({ holder }: { readonly holder: NamedHolder }): ReactNode {
  const { namespace, logins = [], token, role, expire_time: until, destination, owner } = holder;
  const details = new Set([...logins, role ?? "", token ? `id ${token}` : ""]);
  for (const known of ["", holderName(holder).slice(namespace.length)]) details.delete(known);
  return (
    <>
      <div>
        <Linked holder={holder} />
      </div>
      {details.size > 0 && <div className="muted small">{[...details].join(" · ")}</div>}
      <Until time={until} />
      {destination && (
        <div className="muted small">
          to {destination} · {owner ? "owner " : <strong>no owner</strong>}
          {owner?.entity_id ? <PersonLink id={owner.entity_id} name={owner.name} /> : owner?.name}
        </div>
      )}
    </>
  );
}

function Linked({ holder }: { readonly holder: NamedHolder }): ReactNode {
  const { kind, namespace, id } = holder;
  const name = holderName(holder);
  if (namespace !== "") return name;
  if (kind === "entity") return <PersonLink id={id} name={name} />;
  if (kind === "group") return <GroupLink id={id} name={name} />;
  if (kind !== "role") return name;
  return (
    <MayLink path={id} needs="read" href={`/logins/${encodePath(id.slice("auth/".length))}`}>
      {name}
    </MayLink>
  );
}
