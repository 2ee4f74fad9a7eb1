/** Entities and groups, by the generated forms of `identity/`. */
import type { ReactNode } from "react";
import { Empty, Loaded } from "../../components/states.tsx";
import { CollectionItem, CollectionList } from "../../forms/collection.tsx";
import { useDescription } from "../../forms/description.ts";

const PREFIXES = { entities: "identity/entity/name/", groups: "identity/group/name/" };

/** Shows one object, or the list if the name is empty. */
export function Identities({ kind, name }: { readonly kind: keyof typeof PREFIXES; readonly name: string }): ReactNode {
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
