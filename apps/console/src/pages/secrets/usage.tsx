/** The ways from a secret into a program. */

import { envLines, loadsCodeInShell, variablesOf } from "@strongroom/variables";
import { Terminal } from "lucide-react";
import type { ReactNode } from "react";
import type { JsonObject } from "../../api/json.ts";
import { useOnce } from "../../api/queries.ts";
import { Button } from "../../components/button.tsx";
import { Command } from "../../components/copy.tsx";
import { Dialog, Opener } from "../../components/dialog.tsx";
import { download } from "../../components/download.tsx";
import { Failure } from "../../components/states.tsx";
import type { Entry } from "./store.ts";

export function UsageButton({ entry, data }: { readonly entry: Entry; readonly data: JsonObject }): ReactNode {
  const save = useOnce({ mutationFn: async () => download(`${entry.name.split("/").at(-1)}.env`, fileOf(data)) });
  return (
    <Opener icon={Terminal} text="Use in a program">
      {(onClose) => (
        <Dialog title={`Use ${entry.path} in a program`} onClose={onClose}>
          <p>This starts a program with each key as an environment variable:</p>
          <Command words={["run", entry.path, "--", "PROGRAM"]} />
          <p>Or download the values. The file is not encrypted, and gets no later change.</p>
          <Failure error={save.error} />
          <div className="row end">
            <Button onClick={() => save.mutate()}>Download .env</Button>
          </div>
        </Dialog>
      )}
    </Opener>
  );
}

function fileOf(data: JsonObject): string {
  const variables = variablesOf(data);
  for (const [name, value] of variables) {
    if (loadsCodeInShell(name, value))
      throw new Error(
        `${name} can make programs run other code. To accept it, use kv get -format=env -allow-variable=${name}.`,
      );
  }
  return envLines(variables).trimEnd();
}
