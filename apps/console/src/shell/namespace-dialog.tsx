import { Layers } from "lucide-react";
import { type ReactNode, useState } from "react";
import { goTo } from "../api/location.ts";
import { useRead } from "../api/queries.ts";
import { Button } from "../components/button.tsx";
import { Dialog } from "../components/dialog.tsx";
import { Form, TextField } from "../components/form.tsx";

interface NamespaceDialogProps {
  /** The token's own namespace. */
  readonly home: string;
  readonly onClose: () => void;
}

const MOST_SHOWN = 30;

/** Lets the user pick a namespace that the token reaches, or type any other. */
export default function NamespaceDialog({ home, onClose }: NamespaceDialogProps): ReactNode {
  const [typed, setTyped] = useState("");
  const { data } = useRead<{ keys?: readonly string[] }>("sys/internal/ui/namespaces", { namespace: home });
  const below = (data?.keys ?? []).map((key) => (home === "" ? key : `${home}/${key}`).replace(/\/$/, ""));
  const known = [home, ...below].filter((path) => (path || "root").includes(typed));
  const enter = (namespace: string): void => {
    onClose();
    goTo(`/?${new URLSearchParams({ namespace: namespace === "root" ? "" : namespace })}`);
  };
  return (
    <Dialog title="Switch namespace" onClose={onClose}>
      <Form className="row bottom" onSubmit={() => enter(typed)}>
        <TextField grow label="Namespace" placeholder="team/project" value={typed} onChange={setTyped} />
        <Button type="submit">Switch</Button>
      </Form>
      <div className="row">
        {known.slice(0, MOST_SHOWN).map((path) => (
          <Button key={path} icon={Layers} onClick={() => enter(path)}>
            {path || "root"}
          </Button>
        ))}
      </div>
    </Dialog>
  );
}
