import { CopyPlus, TextCursorInput } from "lucide-react";
import { type ReactNode, useState } from "react";
import { goTo } from "../../api/location.ts";
import { type Mount, useMounts } from "../../api/node.ts";
import { useLoad } from "../../api/queries.ts";
import { ApiError, GatedError, hasStatus } from "../../api/request.ts";
import { type Rules, useRules } from "../../api/rules.ts";
import { ActionDialog, Opener } from "../../components/dialog.tsx";
import { Checkbox, optionsOf, Segments, SelectField, TextField } from "../../components/form.tsx";
import { Loaded, Notes } from "../../components/states.tsx";
import { report } from "./report.tsx";
import { counted, lossesOfCopy } from "./retention.ts";
import { apiPath, type Entry, entryAt, hrefOf, isCubbyhole } from "./store.ts";
import { keepsVersions, mayWithin, type Transfer, type TransferKind, transfer, whyImmovable } from "./transfer.ts";
import { readConfig } from "./write-effects.tsx";

const VERBS = { copy: "Copy", move: "Move" };
const SHARES = { "": "Do not move", take: "Move anyway, and take them along", leave: "Move anyway, and leave them" };

/** Offers to rename, copy or move a secret or a folder, if the token can do that. */
export function TransferButton({ source }: { readonly source: Entry }): ReactNode {
  const rules = useRules();
  const stores = useMounts().data?.stores ?? [];
  const mounts = stores.filter(
    (mount) => !isCubbyhole(mount) && mayWithin(rules, entryAt(mount, ""), "data", "create"),
  );
  const kinds = kindsFor(source, rules);
  if (kinds.length === 0 || mounts.length === 0) return null;
  const mayRename =
    kinds.includes("move") && source.name !== "" && mounts.some(({ path }) => path === source.mount.path);
  return (
    <>
      {mayRename && (
        <Opener icon={TextCursorInput} text="Rename">
          {(onClose) => (
            <TransferDialog isRename source={source} kinds={["move"]} mounts={[source.mount]} onClose={onClose} />
          )}
        </Opener>
      )}
      <Opener icon={CopyPlus} text={kinds.length > 1 ? "Copy or move" : kinds[0] === "copy" ? "Copy to" : "Move to"}>
        {(onClose) => <TransferDialog source={source} kinds={kinds} mounts={mounts} onClose={onClose} />}
      </Opener>
    </>
  );
}

function kindsFor(source: Entry, rules: Rules): TransferKind[] {
  const isUnlisted = source.path.endsWith("/") && !rules.may(apiPath(source, "metadata"), "list");
  if (isCubbyhole(source.mount) || isUnlisted) return [];
  const may = (aspect: string, capability: string): boolean => mayWithin(rules, source, aspect, capability);
  return (["copy", "move"] as const).filter((kind) => {
    const byNode = source.hasVersions && may(kind, "update") && (may("data", "read") || may(kind, "sudo"));
    if (kind === "copy") return byNode || may("data", "read");
    return byNode && may("metadata", "delete");
  });
}

interface TransferDialogProps {
  readonly source: Entry;
  readonly kinds: readonly TransferKind[];
  /** The engines in which the token may create a secret. */
  readonly mounts: readonly Mount[];
  /** A rename is a move within the engine. */
  readonly isRename?: boolean;
  readonly onClose: () => void;
}

function TransferDialog({ source, kinds, mounts, isRename, onClose }: TransferDialogProps): ReactNode {
  const rules = useRules();
  const [kind, setKind] = useState(kinds[0] ?? "copy");
  const [mountPath, setMountPath] = useState(source.mount.path);
  const [name, setName] = useState(source.name);
  const [skipsExisting, setSkipsExisting] = useState(false);
  const [wasRefused, setRefused] = useState(false);
  // The destination for which the user has been shown what a move sheds, and the user's choice about that.
  const [obstructed, setObstructed] = useState<string>();
  const [shares, setShares] = useState<keyof typeof SHARES>("");
  const [isInUse, setInUse] = useState(false);
  const [isForced, setForced] = useState(false);
  const isFolder = source.path.endsWith("/");
  const mount = mounts.find(({ path }) => path === mountPath) ?? mounts[0] ?? source.mount;
  const target = entryAt(mount, destinationName(source, name));
  const isWhole = !wasRefused && keepsVersions({ kind, source, target }, rules);
  const asked = { kind, source, target, skipsExisting, isWhole, isForced: kind === "move" && isForced };
  const verb = isRename ? "Rename" : VERBS[kind];
  const seesShares = rules.may(`sys/shares/${source.path.slice(0, source.path.lastIndexOf("/") + 1)}`, "list");
  const isObstructed = kind === "move" && obstructed === target.path;
  const choice = isObstructed ? shares : "";
  const run = async (): Promise<void> => {
    if (!mayWithin(rules, target, "data", "create")) throw new Error(`Your token may not create ${target.path}.`);
    const moving =
      kind === "move" && seesShares
        ? await (await import("./sharing/moved-shares.ts")).prepareShares(source, target, isWhole && choice === "")
        : undefined;
    if (moving?.obstacles.length && choice === "") {
      setObstructed(target.path);
      setShares("");
      throw new Error(`${moving.obstacles.join(" ")} Nothing was moved.`);
    }
    const { count, isPartial, warnings } = await transfer({ ...asked, leavesShares: choice !== "" }, rules).catch(
      (error: unknown) => {
        if (error instanceof ApiError && error.subcode === "in_use") setInUse(true);
        // Only the node's answer tells a token without known rules which way it may take.
        if (kind === "move" || !isWhole || !rules.isBlind || !hasStatus(error, 403) || error instanceof GatedError)
          throw error;
        setRefused(true);
        throw new Error("Your token may not copy all versions. Confirm again to copy only the newest values.");
      },
    );
    const what = isFolder ? counted(count, "secret") : "the secret";
    report(target, `${kind === "copy" ? "Copied" : "Moved"} ${what} from ${source.path}.`, [
      ...warnings,
      ...((await moving?.finish(choice !== "leave", isPartial)) ?? []),
    ]);
    goTo(hrefOf(target.path));
  };
  return (
    <ActionDialog
      verb={`${verb} ${isFolder ? "folder" : "secret"}`}
      title={`${verb} ${source.path}`}
      command={isWhole && target.path !== source.path ? commandOf(asked, choice) : []}
      run={run}
      onClose={onClose}
    >
      {kinds.length > 1 && (
        <div>
          <Segments label="Action" value={kind} options={VERBS} onChange={setKind} />
        </div>
      )}
      {!isRename && (
        <SelectField
          label="To engine"
          value={mount.path}
          options={optionsOf(mounts.map(({ path }) => path))}
          onChange={setMountPath}
        />
      )}
      <TextField label="New name" hint={`The destination is ${target.path}`} value={name} onChange={setName} />
      {isFolder && (
        <Checkbox label="Leave out secrets that exist there" checked={skipsExisting} onChange={setSkipsExisting} />
      )}
      <Notes tone={isWhole ? "info" : "warn"} lines={consequencesOf(asked)} />
      {kind === "move" && isFolder && <SharesHint goAlong={seesShares || isWhole} />}
      {isObstructed && (
        <SelectField label="Shares and approvers" value={shares} options={SHARES} onChange={setShares} />
      )}
      {kind === "move" && isInUse && (
        <Checkbox label="Move anyway, although the old path is in use" checked={isForced} onChange={setForced} />
      )}
      {target.hasVersions && <Losses {...asked} />}
    </ActionDialog>
  );
}

/** As with `cp`, a secret keeps its name in a destination that ends in a slash. */
function destinationName(source: Entry, typed: string): string {
  const isInside = typed === "" || typed.endsWith("/");
  if (source.path.endsWith("/")) return isInside ? typed : `${typed}/`;
  return isInside ? typed + (source.name.split("/").at(-1) ?? "") : typed;
}

function commandOf({ kind, source, target, skipsExisting, isForced }: Transfer, shares: string): string[] {
  const flags = [skipsExisting && "-skip-existing", isForced && "-force", shares && `-shares=${shares}`];
  return [
    "kv",
    kind,
    ...flags.filter((flag) => typeof flag === "string" && flag !== "").map(String),
    source.path,
    target.path,
  ];
}

/** Says what the destination's engine does not keep. */
function Losses({ kind, source, target, isWhole }: Transfer): ReactNode {
  const rules = useRules();
  const isElsewhere = source.mount.path !== target.mount.path;
  const query = useLoad(["engine-settings", source.mount.path, target.mount.path], () =>
    Promise.all([readConfig(target, rules), isElsewhere ? readConfig(source, rules) : undefined]),
  );
  const contentOf = ([there, here]: NonNullable<typeof query.data>): ReactNode => {
    if (there === undefined) {
      const text =
        "The destination's engine may delete versions, or keep fewer of a copy. Your token may not read that.";
      return isElsewhere && <p className="muted small">{text}</p>;
    }
    const losses = lossesOfCopy(there, kind === "copy" && isWhole && isElsewhere ? (here ?? null) : undefined);
    if (losses.length === 0) return null;
    return <Notes tone="warn" lines={[losses.join(" ")]} />;
  };
  return <Loaded query={query}>{contentOf}</Loaded>;
}

function consequencesOf(asked: Transfer): string[] {
  const { kind, source, target, isWhole } = asked;
  if (kind === "move") {
    const obstacle = whyImmovable(asked);
    if (obstacle !== undefined) return [obstacle];
    return [
      "All versions and the metadata go along, and so do rotations, references and links. Open requests for approval end.",
      "No secret is replaced. The move happens whole or not at all.",
      "Applications and policies that name the old path must be changed.",
    ];
  }
  const reason =
    source.hasVersions && target.hasVersions
      ? `The versions would need update on ${apiPath(source, kind)}, and create on metadata/.`
      : "An engine without versions keeps no more.";
  const copied = isWhole
    ? "All versions and the metadata go along, as far as the destination's settings keep them. Rotations and references do not."
    : `Only the newest values go along. ${reason}`;
  const noMove = source.hasVersions ? [] : [`To move secrets, first enable versions in ${source.mount.path}.`];
  return [copied, "No secret is replaced.", ...noMove];
}

function SharesHint({ goAlong }: { readonly goAlong: boolean }): ReactNode {
  return (
    <p className="muted small">
      {goAlong
        ? "The folder's shares and approvers go along, where that is safe."
        : "Your token may not list shares. If the folder is shared or needs approval, that does not move along."}
    </p>
  );
}
