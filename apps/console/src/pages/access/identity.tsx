/**
 * Entities and groups by name, in the generated forms of `identity/`. They serve a token whose rules name only those paths.
 * Any other token is led to the pages of people, which use IDs.
 */
import type { ReactNode } from "react";
import { Redirect } from "wouter";
import { GROUP_LIST, groupHref, PEOPLE_LIST, personHref } from "../../api/people.ts";
import { useLoad } from "../../api/queries.ts";
import { orMissing, read } from "../../api/request.ts";
import { useRules } from "../../api/rules.ts";
import { Empty, Loaded, Loading } from "../../components/states.tsx";
import { CollectionItem, CollectionList } from "../../forms/collection.tsx";
import { useDescription } from "../../forms/description.ts";

const PREFIXES = { entities: "identity/entity/name/", groups: "identity/group/name/" };

const BY_ID = {
  entities: { list: PEOPLE_LIST, page: "/people", hrefOf: personHref },
  groups: { list: GROUP_LIST, page: "/people/groups", hrefOf: groupHref },
};

interface IdentitiesProps {
  readonly kind: keyof typeof PREFIXES;
  readonly name: string;
}

/** Shows one object, or the list if the name is empty. */
export function Identities({ kind, name }: IdentitiesProps): ReactNode {
  const { isKnown, may } = useRules();
  const { list, page, hrefOf } = BY_ID[kind];
  const path = PREFIXES[kind] + name;
  const { data, isLoading } = useLoad(["identity by name", path], () => orMissing(read<{ id: string }>(path)), {
    enabled: name !== "" && may(path, "read"),
  });
  if (!isKnown || isLoading) return <Loading />;
  if (name === "" && may(list, "list")) return <Redirect to={page} replace />;
  if (data && may(list + data.id, "read")) return <Redirect to={hrefOf(data.id)} replace />;
  return <ByName kind={kind} name={name} />;
}

function ByName({ kind, name }: IdentitiesProps): ReactNode {
  return (
    <Loaded query={useDescription("identity/")}>
      {({ collections }) => {
        const collection = collections.find(({ prefix }) => prefix === PREFIXES[kind]);
        if (collection === undefined) return <Empty title="Your policies grant nothing below identity/" />;
        const common = { collection, href: `/access/${kind}/` };
        return name === "" ? <CollectionList {...common} /> : <CollectionItem {...common} name={name} />;
      }}
    </Loaded>
  );
}
