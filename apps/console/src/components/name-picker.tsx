import { type LucideIcon, Plus } from "lucide-react";
import { type ReactNode, useState } from "react";
import { goTo } from "../api/location.ts";
import { useList } from "../api/queries.ts";
import { useRules } from "../api/rules.ts";
import { Button } from "./button.tsx";
import { Form, VERBATIM } from "./form.tsx";
import { Card } from "./layout.tsx";
import { matching, NameList } from "./name-list.tsx";
import { Empty, Loaded } from "./states.tsx";

interface NamePickerProps {
  readonly label: string;
  readonly listPath: string;
  /** The API path of an object is this and its name. By default the objects lie below `listPath`. */
  readonly prefix?: string;
  readonly icon: LucideIcon;
  readonly mayCreate: boolean;
  /** The page of a name, which also creates the object. */
  readonly hrefOf: (name: string) => string;
}

/** Lists the named objects that the token may read. The typed text filters them, and also opens a name that is new or that the token cannot list. */
export function NamePicker(props: NamePickerProps): ReactNode {
  const { label, listPath, prefix = `${listPath}/`, icon, mayCreate, hrefOf } = props;
  const { may, namesBelow, isKnown } = useRules();
  const [typed, setTyped] = useState("");
  const mayList = may(`${listPath}/`, "list");
  const listing = useList(listPath, { enabled: mayList });
  const list = (keys: readonly string[]): ReactNode => {
    const names = matching(keys, typed).filter((name) => may(prefix + name, "read"));
    if (names.length > 0) return <NameList label={label} names={names} hrefOf={hrefOf} iconOf={() => icon} />;
    if (!mayList) return isKnown && <Empty icon={icon} title="Your token may not list these. Type a name" />;
    const reason = typed === "" ? "Your token may read none of these" : "No name matches";
    return <Empty icon={icon} title={keys.length === 0 ? "There are none yet" : reason} />;
  };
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
      {mayList ? <Loaded query={listing}>{({ keys }) => list(keys)}</Loaded> : list(namesBelow(prefix))}
    </Card>
  );
}
