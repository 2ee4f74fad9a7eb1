import type { ReactNode } from "react";
import { Notice } from "./states.tsx";

/** Warns before a step that may leave a cluster without an administrator. */
export function LastAdministrator(): ReactNode {
  return (
    <Notice tone="warn">
      If no other administrator is left, only the custodians can get back in, with{" "}
      <code>strongroom ceremony start generate-root -with-share</code>.
    </Notice>
  );
}
