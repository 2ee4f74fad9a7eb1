import type { ReactNode } from "react";
import { LinkButton } from "../../components/button.tsx";
import { type SetupName, setupHref, useSetups } from "./catalog.ts";

/** A button that leads to a set-up, if the token may run it. */
export function SetupLink({ name, mount }: { readonly name: SetupName; readonly mount?: string }): ReactNode {
  return (
    useSetups()?.some((setup) => setup.name === name) && (
      <LinkButton look="primary" href={setupHref(name, mount)} text="Start the set-up" />
    )
  );
}
