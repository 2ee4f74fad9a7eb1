import { FileUp } from "lucide-react";
import { type ReactNode, useState } from "react";
import { goTo } from "../../api/location.ts";
import { LinkButton } from "../../components/button.tsx";
import { Failure } from "../../components/states.tsx";
import { useDraft } from "../../session/drafts.ts";
import { textOfFile, useDroppedFiles } from "./file-text.tsx";
import { type Entry, hrefOf } from "./store.ts";

/** Leads to the import of a `.env` file. So does a file that is dropped on the page. */
export function ImportLink({ entry }: { readonly entry: Entry }): ReactNode {
  const href = `${hrefOf(entry.path)}?view=import`;
  const [, setText] = useDraft<string>(`/import/${entry.path}`);
  const [error, setError] = useState<Error>();
  useDroppedFiles((files) => {
    textOfFile(files)
      .then(setText)
      .then(() => goTo(href), setError);
  });
  return (
    <>
      <LinkButton href={href} icon={FileUp} text="Import .env" />
      <Failure error={error} />
    </>
  );
}
