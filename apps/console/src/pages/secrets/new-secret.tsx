import type { ReactNode } from "react";
import { goTo } from "../../api/location.ts";
import { TextField } from "../../components/form.tsx";
import { Page } from "../../components/layout.tsx";
import { useDraft } from "../../session/drafts.ts";
import { placesTo } from "./crumbs.ts";
import { type Draft, draftOf, Editor } from "./editor.tsx";
import { type Entry, entryAt, hrefOf, NAME_RULE } from "./store.ts";

export function NewSecret({ folder }: { readonly folder: Entry }): ReactNode {
  const blank = draftOf({ state: "missing", ...(folder.hasVersions && { version: 0 }) });
  const [{ name, draft } = { name: "", draft: blank }, set] = useDraft<{ name: string; draft: Draft }>(folder.path);
  const entry = entryAt(folder.mount, folder.name + name);
  const change = (next: Draft | undefined, isSaved = false): void => {
    set(next && { name, draft: next });
    if (next === undefined) goTo(hrefOf(isSaved ? entry.path : folder.path));
  };
  return (
    <Page title="Create a secret" crumbs={placesTo(folder)}>
      <Editor entry={entry} draft={draft} onChange={change}>
        <TextField
          label="Name"
          hint={`Below ${folder.path}. A slash makes a folder, as in app/database.`}
          required
          autoFocus
          {...NAME_RULE}
          value={name}
          // What is known of an existing secret does not hold for another name.
          onChange={(typed) => set({ name: typed, draft: { ...draft, base: blank.base } })}
        />
      </Editor>
    </Page>
  );
}
