import { type LucideIcon, Plus } from "lucide-react";
import { type ReactNode, useState } from "react";
import { goTo } from "../api/location.ts";
import { useList } from "../api/queries.ts";
import { Button } from "./button.tsx";
import { Form, VERBATIM } from "./form.tsx";
import { Card } from "./layout.tsx";
import { matching, NameList } from "./name-list.tsx";
import { Empty, Loaded } from "./states.tsx";

interface NamePickerProps {
  readonly label: string;
  readonly listPath: string;
  readonly icon: LucideIcon;
  readonly mayCreate: boolean;
  /** The page of a name, which also creates the object. */
  readonly hrefOf: (name: string) => string;
}

/** Lists named objects. The typed text filters them, and also opens a name that is new or that the token cannot list. */
export function NamePicker({ label, listPath, icon, mayCreate, hrefOf }: NamePickerProps): ReactNode {
  const [typed, setTyped] = useState("");
  const listing = useList(listPath);
  const isNew = mayCreate && listing.data?.keys.includes(typed.trim()) === false;
  return (
    <Card flush>
      <Form className="row padded" onSubmit={() => goTo(hrefOf(typed.trim()))}>
        <input
          {...VERBATIM}
          required
          className="grow"
          aria-label="Name"
          placeholder={mayCreate ? "Filter, or type a new name" : "Filter, or type a name"}
          value={typed}
          onChange={({ target }) => setTyped(target.value)}
        />
        <Button type="submit" {...(isNew && { look: "primary", icon: Plus })}>
          {isNew ? "Create" : "Open"}
        </Button>
      </Form>
      <Loaded query={listing}>
        {({ keys }) => {
          const names = matching(keys, typed);
          if (names.length > 0) return <NameList label={label} names={names} hrefOf={hrefOf} iconOf={() => icon} />;
          return <Empty icon={icon} title={keys.length === 0 ? "There are none yet" : "No name matches"} />;
        }}
      </Loaded>
    </Card>
  );
}
