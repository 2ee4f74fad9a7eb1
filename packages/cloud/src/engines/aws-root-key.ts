/**
 * The access key of a mount, for `RootRotation`. AWS generates a key and takes no mark for it. So the selector of a key is a
 * `SurplusKey` in JSON, which records the user's other keys until the ID is known.
 */
import { OutsideChange, type SingleRow } from "@strongroom/logical";
import { sleep } from "@strongroom/runtime";
import { type AwsConnection, DEFAULT_CONNECTION, type SurplusKey } from "../aws/connection.ts";
import { awaitAccessKey, createAccessKey, deleteAccessKeys, MARGIN_MS, readIam } from "./iam-calls.ts";
import { isMark, searched, type Work } from "./provider-calls.ts";
import { RootRotation, type RotationState } from "./root-rotation.ts";

type Config = AwsConnection & RotationState;

/** A key that was created later after the start is an operator's. Allows for a difference between the clocks. */
const CREATION_WINDOW_MS = 5 * 60_000;

/** Returns `config/rotate-root` and its job. A write of another key drops the rotation, so it needs no identity. */
export function awsRootRotation<Row extends { connection: AwsConnection }>(rows: SingleRow<Row>): RootRotation<Config> {
  const row: Pick<SingleRow<Config>, "path" | "read" | "write"> = {
    path: rows.path,
    read(storage) {
      const { rotation: stored, ...connection } = rows.read(storage)?.connection ?? DEFAULT_CONNECTION;
      return { ...connection, rotation: stored && { ...stored, identity: "", surplus: JSON.stringify(stored) } };
    },
    write(storage, { rotation, ...connection }) {
      const stored = rotation && { ...keyOf(rotation.surplus), busyUntilMs: rotation.busyUntilMs };
      rows.write(storage, { ...rows.require(storage), connection: { ...connection, rotation: stored } });
    },
  };
  return new RootRotation<Config>(row, {
    pattern: "config/rotate-root",
    field: "secret_key",
    needs: "access_key and secret_key",
    secretOf: ({ secretKey }) => secretKey,
    identityOf: () => "",
    find: (work, config, startedMs) =>
      readIam(config, work.signal, async (iam) => {
        const userName = (await iam.getUser()).User?.UserName ?? "";
        const { AccessKeyMetadata: keys = [] } = await iam.listAccessKeys({ UserName: userName });
        const otherKeys = keys.flatMap(({ AccessKeyId }) => AccessKeyId ?? []).filter((id) => id !== config.accessKey);
        const mark = JSON.stringify({ userName, otherKeys, startedMs });
        return { id: withId(mark, config.accessKey), mark };
      }),
    create: (work, config, { mark }) =>
      new OutsideChange(async () => {
        const change = await createAccessKey(config, work.signal, keyOf(mark).userName).orUndone();
        const response = { kind: "data", data: { access_key: change.accessKey } } as const;
        return { id: withId(mark, change.accessKey), change, response };
      }),
    verify: awaitAccessKey,
    remove: (work, config, selector) => new OutsideChange(() => remove(work, config, keyOf(selector))),
  });
}

function keyOf(selector: string): SurplusKey {
  return isMark(selector) ? { otherKeys: [], startedMs: 0 } : JSON.parse(selector);
}

function withId(mark: string, oldKey: string): string {
  return JSON.stringify({ ...keyOf(mark), oldKey });
}

async function remove(work: Work, config: Config, key: SurplusKey): Promise<boolean> {
  const { userName, otherKeys, startedMs, oldKey } = key;
  if (userName === undefined) return false;
  const unknownKeys = async (): Promise<readonly string[]> => {
    const listed = await readIam(config, work.signal, (iam) => iam.listAccessKeys({ UserName: userName }));
    return (listed.AccessKeyMetadata ?? []).flatMap(({ AccessKeyId: id = "", CreateDate }) =>
      [...otherKeys, config.accessKey].includes(id) || Number(CreateDate) > startedMs + CREATION_WINDOW_MS ? [] : id,
    );
  };
  // Requests that began before the switch still sign with the old key.
  if (oldKey === config.accessKey) await sleep(work.timers, MARGIN_MS, work.signal);
  const ids = oldKey === undefined ? await searched(work, unknownKeys) : [oldKey];
  await deleteAccessKeys(config, work.signal, { userName, ids }).orRepeated();
  return ids.length > 0;
}
