/** The pages of named objects of one kind. */

import { Box, Trash2 } from "lucide-react";
import type { ReactNode } from "react";
import { goTo } from "../api/location.ts";
import { encodePath } from "../api/paths.ts";
import { useRules } from "../api/rules.ts";
import { Command } from "../components/copy.tsx";
import { DeleteButton } from "../components/dialog.tsx";
import { NamePicker } from "../components/name-picker.tsx";
import type { Collection } from "./description.ts";
import { ObjectForm } from "./object-form.tsx";

export interface CollectionProps {
  readonly collection: Collection;
  /** The page of the list, with a final slash. An object's page is this and its name. */
  readonly href: string;
}

export function CollectionList({ collection: { prefix, listPath, endpoint }, href }: CollectionProps): ReactNode {
  const mayCreate = useRules().may(`${prefix}new`, "create", "update");
  const hrefOf = (name: string): string => href + encodePath(name);
  return (
    <>
      <NamePicker
        key={prefix}
        label={endpoint.description}
        listPath={listPath}
        prefix={prefix}
        icon={Box}
        mayCreate={mayCreate}
        hrefOf={hrefOf}
      />
      <Command words={["list", listPath]} />
    </>
  );
}

export function CollectionItem(props: CollectionProps & { name: string; children?: ReactNode }): ReactNode {
  const { collection, href, name, children } = props;
  const path = collection.prefix + name;
  const { may } = useRules();
  const actions = (
    <>
      {children}
      {may(path, "delete") && (
        <DeleteButton path={path} icon={Trash2} title={`Delete ${path}?`} typed={name} onDone={() => goTo(href)}>
          <p>{collection.endpoint.operations.delete} Clients that depend on it then fail.</p>
        </DeleteButton>
      )}
    </>
  );
  return <ObjectForm key={path} endpoint={collection.endpoint} path={path} actions={actions} />;
}
