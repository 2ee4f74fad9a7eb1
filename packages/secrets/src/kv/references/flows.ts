/** Lists the keys that take values from others, and those that have done so. */
import { type Flow, type FlowEnd, flatMapPaced, type StandingScope, scanNames } from "@strongroom/logical";
import { hasReferences } from "./followers.ts";
import { FORMER } from "./former-followers.ts";
import { FOLLOWERS, type FollowerPlace, REFERENCES, sourcesOf } from "./reference-rows.ts";

export async function flowsIn({ storage, mount, mountWith, nowMs }: StandingScope): Promise<readonly Flow[]> {
  if (!hasReferences(storage)) return [];
  const own = (name: string, key?: string): FlowEnd => endOf({ mountUuid: mount.uuid, name }, key);
  const fromRows = async (folder: string, flowsOf: (name: string) => readonly Flow[]): Promise<Flow[]> =>
    flatMapPaced(storage.pacer, await scanNames((below) => storage.list(folder + below)), flowsOf);
  const present = await fromRows(REFERENCES.folder, (name) => {
    const { keys = [], isEnded } = REFERENCES.read(storage, name) ?? {};
    // The job that records the end of a reference waits during a hold.
    const end = isEnded && { endedMs: nowMs };
    return keys.flatMap((each) =>
      sourcesOf(each).map((source) => ({ source: endOf(source, source.key), follower: own(name, each.key), ...end })),
    );
  });
  const former = await fromRows(FORMER.folder, (id) => {
    const row = FORMER.read(storage, id);
    if (row === undefined) return [];
    const { name, follower, keys = [undefined], endedMs } = row;
    return keys.map((key) => ({ source: own(name, key), follower: endOf(follower), endedMs }));
  });
  const disabled = await fromRows(FOLLOWERS.folder, (name) =>
    (FOLLOWERS.read(storage, name)?.places ?? [])
      .filter(({ mountUuid }) => mountWith(mountUuid) === undefined)
      .map((place) => ({ source: own(name), follower: endOf(place) })),
  );
  return [...present, ...former, ...disabled];
}

function endOf({ mountUuid, name, mountPath }: FollowerPlace, key?: string): FlowEnd {
  return { mountUuid, path: `data/${name}`, key, mountPath };
}
