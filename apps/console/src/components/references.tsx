/** People, groups, policies and logins that other objects refer to. Each is shown by name, and chosen from a list. */
import { Fragment, type ReactNode, useState } from "react";
import { Link } from "wouter";
import { useMounts } from "../api/node.ts";
import { encodePath, policyHref, queryString } from "../api/paths.ts";
import {
  groupHref,
  otherLogins,
  type Person,
  personHref,
  useFoundPeople,
  useGroups,
  usePeople,
  withId,
} from "../api/people.ts";
import { useList } from "../api/queries.ts";
import { useRules } from "../api/rules.ts";
import { type Choice, ChoicePicker, type PickerProps } from "./choice-picker.tsx";
import { MayLink } from "./may-link.tsx";

export type ReferenceKind = "policy" | "entity" | "group" | "login-mount";

interface IdentityLinkProps {
  readonly id: string;
  /** The name to show if the token cannot list the object, or if it is deleted. */
  readonly name?: string | undefined;
}

export function PersonLink({ id, name }: IdentityLinkProps): ReactNode {
  const { data, isLoading } = usePeople([id]);
  const person = withId(data, id);
  if (person === undefined && data !== undefined) return <Unknown id={id} name={name} />;
  return (
    <MayLink path={`identity/entity/id/${id}`} needs="read" href={personHref(id)}>
      {person?.name ?? (name || (isLoading ? "…" : id))}
    </MayLink>
  );
}

export function GroupLink({ id, name }: IdentityLinkProps): ReactNode {
  const { data, isLoading } = useGroups();
  const group = withId(data, id);
  if (group === undefined && data !== undefined) return <Unknown id={id} name={name} />;
  return (
    <MayLink path={`identity/group/id/${id}`} needs="read" href={groupHref(id)}>
      {group?.name ?? (name || (isLoading ? "…" : id))}
    </MayLink>
  );
}

/** An object that is deleted, or belongs to another namespace. */
function Unknown({ id, name }: IdentityLinkProps): ReactNode {
  return name ? <span title={id}>{name}</span> : <code title="Deleted, or in another namespace">{id}</code>;
}

interface PolicyLinkProps {
  readonly name: string;
  readonly line?: number;
  /** The policy's namespace, if it is not the page's. */
  readonly namespace?: string | undefined;
  /** The path from the page's namespace to the policy's, with a final slash. */
  readonly below?: string;
}

/** Names a policy, and opens it at a line. The root policy has no text. */
export function PolicyLink({ name, line = 0, namespace, below = "" }: PolicyLinkProps): ReactNode {
  const mayRead = useRules().may(`${below}sys/policies/acl/${name}`, "read");
  const text = line > 0 ? `${name}, line ${line}` : name;
  if (name === "root" || !mayRead) return <span>{text}</span>;
  return <Link href={policyHref(name) + queryString({ line: line || undefined, namespace })}>{text}</Link>;
}

/** Names an auth method by its accessor. */
export function LoginMountLink({ accessor, path }: { readonly accessor: string; readonly path?: string }): ReactNode {
  const mount = useMounts().data?.logins.find((each) => each.accessor === accessor);
  const { mayBelow } = useRules();
  if (mount === undefined || !mayBelow(mount.path)) return <span>{mount?.path ?? (path || accessor)}</span>;
  return <Link href={`/logins/${encodePath(mount.path.slice("auth/".length))}`}>{mount.path}</Link>;
}

interface ReferencesProps {
  readonly kind: ReferenceKind;
  /** What the API stores: names of policies, IDs or accessors. */
  readonly values: readonly string[];
  /** The text for an empty list. */
  readonly none?: string;
}

export function References({ kind, values, none }: ReferencesProps): ReactNode {
  if (values.length === 0) return <span className="muted">{none}</span>;
  return (
    <span>
      {values.map((value, index) => (
        <Fragment key={value}>
          {index > 0 && ", "}
          <Reference kind={kind} value={value} />
        </Fragment>
      ))}
    </span>
  );
}

/** Shows a reference of any kind. `value` is what the API stores: a policy's name, an ID or an accessor. */
function Reference({ kind, value }: { readonly kind: ReferenceKind; readonly value: string }): ReactNode {
  if (kind === "policy") return <PolicyLink name={value} />;
  if (kind === "login-mount") return <LoginMountLink accessor={value} />;
  return kind === "entity" ? <PersonLink id={value} /> : <GroupLink id={value} />;
}

/** Chooses references by name. `values` are what the API stores: names of policies, IDs or accessors. */
export function ReferencePicker({ kind, ...picker }: PickerProps & { readonly kind: ReferenceKind }): ReactNode {
  return kind === "entity" ? <PersonPicker {...picker} /> : <ListPicker kind={kind} {...picker} />;
}

function PersonPicker(picker: PickerProps): ReactNode {
  const { isKnown } = useRules();
  const [typed, setTyped] = useState("");
  const { data: found, isLoading, isPlaceholderData } = useFoundPeople(typed);
  const { data: chosen = [] } = usePeople(picker.values);
  const choiceOf = (person: Person): Choice => ({ value: person.id, name: person.name, detail: otherLogins(person) });
  return (
    <ChoicePicker
      {...picker}
      choices={found && [...chosen, ...found.items].map(choiceOf)}
      // Among the results of an earlier text, Enter could take a longer name in place of the typed one.
      isLoading={isLoading || isPlaceholderData || !isKnown}
      hasMore={found?.hasMore === true}
      onSearch={setTyped}
    />
  );
}

function ListPicker({ kind, ...picker }: PickerProps & { readonly kind: Exclude<ReferenceKind, "entity"> }): ReactNode {
  const { isKnown, may } = useRules();
  const groups = useGroups({ enabled: kind === "group" });
  const policies = useList("sys/policies/acl", { enabled: kind === "policy" && may("sys/policies/acl/", "list") });
  const mounts = useMounts();
  const choices: Record<typeof kind, () => readonly Choice[] | undefined> = {
    policy: () => policies.data?.keys.filter((name) => name !== "root").map((name) => ({ value: name, name })),
    group: () => groups.data?.map(({ id, name }) => ({ value: id, name })),
    "login-mount": () =>
      mounts.data?.logins.map(({ accessor = "", path, type }) => ({ value: accessor, name: path, detail: type })),
  };
  const { isLoading } = { policy: policies, group: groups, "login-mount": mounts }[kind];
  return (
    <ChoicePicker
      {...picker}
      choices={choices[kind]()}
      isLoading={isLoading || !isKnown}
      takesNew={kind === "policy"}
    />
  );
}
