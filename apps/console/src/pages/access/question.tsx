import { readPath } from "@strongroom/runtime/typed-path";
import { type ReactNode, useState } from "react";
import { SubmitButton } from "../../components/button.tsx";
import { Form, optionsOf, SelectField, TextField } from "../../components/form.tsx";

export interface Question {
  readonly operation: string;
  readonly path: string;
}

const OPERATIONS = optionsOf(["read", "list", "scan", "create", "update", "patch", "delete", "recover"]);

interface QuestionFormProps {
  readonly verb: string;
  readonly onSubmit: (question: Question) => void;
  readonly children?: ReactNode;
}

/** Asks for an operation and a path of the API. */
export function QuestionForm({ verb, onSubmit, children }: QuestionFormProps): ReactNode {
  const [operation, setOperation] = useState("read");
  const [path, setPath] = useState("");
  return (
    <Form className="card padded row bottom" onSubmit={() => onSubmit({ operation, path: readPath(path).path })}>
      <SelectField label="Operation" value={operation} options={OPERATIONS} onChange={setOperation} />
      <TextField
        grow
        required
        label="Secret or API path"
        placeholder="secret/app/database"
        value={path}
        onChange={setPath}
      />
      {children}
      <SubmitButton>{verb}</SubmitButton>
    </Form>
  );
}
