import type { ReactNode } from "react";
import { Link } from "wouter";
import { type SetupName, setupHref, useSetups } from "./catalog.ts";

/** A button that leads to a set-up, if the token may run it. */
export function SetupLink({ name, mount }: { readonly name: SetupName; readonly mount?: string }): ReactNode {
  return (
    useSetups()?.some((setup) => setup.name === name) && (
      <Link className="button primary" href={setupHref(name, mount)}>
        Start the set-up
      </Link>
    )
  );
}
