import { readPath } from "@strongroom/runtime/typed-path";
import { type ReactNode, useState } from "react";
import { goTo } from "../../api/location.ts";
import { Button } from "../../components/button.tsx";
import { Form, TextField } from "../../components/form.tsx";
import { hrefOf } from "./store.ts";

/** Opens a typed path, which needs no right to list. */
export function OpenPath({ below }: { readonly below: string }): ReactNode {
  const [path, setPath] = useState("");
  return (
    <Form className="row bottom" onSubmit={() => goTo(hrefOf(below + readPath(path).path))}>
      <TextField
        grow
        required
        label={below === "" ? "Open a path" : `Open a path below ${below}`}
        placeholder={below === "" ? "secret/app/database" : "database"}
        value={path}
        onChange={setPath}
      />
      <Button type="submit">Open</Button>
    </Form>
  );
}
