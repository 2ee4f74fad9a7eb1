/** The entities, groups, tokens, login roles, links and webhooks in the output of `who-can` and `diff`. */
import type { ChangedHolder, NamedHolder } from "@strongroom/workflows/responses";
import { table } from "../../output/output.ts";
import { withoutControls } from "../../output/stream-output.ts";

type Holder = Omit<NamedHolder, "namespace"> & { readonly namespace?: string };

export const CLIENT_FLAG = {
  client: {
    kind: "string",
    value: "NAME",
    help: "List only this person, role or token, and the tokens that it created.",
  },
} as const;

export const HOLDER_HEADER: readonly string[] = ["Kind", "Name", "ID or accessor", "Details"];

const KINDS = ["entity", "group", "token", "batch", "role", "link", "webhook", "reference"];

export function inOrder<T extends NamedHolder>(holders: readonly T[]): readonly T[] {
  return holders.toSorted(
    (a, b) => KINDS.indexOf(a.kind) - KINDS.indexOf(b.kind) || (a.name < b.name ? -1 : Number(a.name > b.name)),
  );
}

/** Returns the cells under `HOLDER_HEADER`. The id of a role is its name, and batch tokens have none that a command takes. */
export function holderCells(holder: Holder): readonly string[] {
  const { kind, namespace = "", id, name } = holder;
  const place = kind === "link" || kind === "webhook" || kind === "reference" ? namespace : "";
  return [kind, namespace + name, id === name || kind === "batch" ? "" : place + id, detailsOf(holder)].map(
    withoutControls,
  );
}

export function changesText(holders: readonly ChangedHolder[]): string {
  if (holders.length === 0) return "No entity, group, token, login role, link or webhook gains or loses access.\n";
  const rows = inOrder(holders).flatMap((holder) =>
    holder.changes.map(({ path, gained, lost, conditions_changed, weakened }) => {
      const parts = [
        ...(gained.length > 0 ? [`gains ${gained.join(", ")}`] : []),
        ...(lost.length > 0 ? [`loses ${lost.join(", ")}`] : []),
        ...(weakened ? [`weakens ${weakened.join(", ")}`] : conditions_changed ? ["other conditions"] : []),
      ];
      return [...holderCells(holder), withoutControls(path), parts.join("; ")];
    }),
  );
  return table([...HOLDER_HEADER, "Path", "Change"], rows);
}

function detailsOf({
  namespace = "",
  name,
  logins = [],
  token,
  role,
  created_by,
  login_path,
  expire_time,
  destination,
  owner,
  via,
}: Holder): string {
  const details = [
    ...logins.map((login) => namespace + login).filter((login) => login !== namespace + name && login !== role),
    role,
    created_by && !logins.includes(created_by) && `created by ${created_by}`,
    token && `id ${token}`,
    login_path && `from ${login_path} until ${expire_time}`,
    destination && `to ${destination}`,
    owner === null ? "no owner" : owner && `owner ${owner.name || owner.entity_id}`,
    owner?.login && !`/${owner.name}`.endsWith(`/${owner.login}`) && `created by ${owner.login}`,
    owner?.role,
    via && `via ${via.slice(0, 3).join(", ")}${via.length > 3 ? ` and ${via.length - 3} more` : ""}`,
  ];
  return details.filter(Boolean).join(", ");
}
