import { describe, expect, it } from "vitest";
import { Ids } from "./ids.ts";

const uuid = (digit: number) => "00000000-0000-0000-0000-000000000000".replaceAll("0", `${digit}`);
const [THERE, HERE, LOST, KEPT, FOREIGN] = [uuid(1), uuid(2), uuid(3), uuid(4), uuid(5)];
const ids = new Ids([THERE, LOST, KEPT]);
ids.pair({ source: THERE, target: HERE });
ids.pair({ source: KEPT, target: KEPT });

describe("the IDs of an import", () => {
  it("are translated in lists and references, but not in names", () => {
    const body = { members: [THERE, LOST, FOREIGN, 1], canonical_id: THERE, other_id: LOST, name: THERE };
    expect(ids.translate(body)).toEqual({
      body: { members: [HERE, FOREIGN, 1], canonical_id: HERE, other_id: LOST, name: THERE },
      dropped: [LOST],
      missing: [LOST],
    });
  });

  it("are translated in a policy only where they mean an object", () => {
    const policy = (id: string) => `"kv/${THERE}/{{identity.groups.ids.${id}.name}}" "identity/entity/id/${id}"`;
    expect(ids.translate({ policy: policy(THERE) }).body).toEqual({ policy: policy(HERE) });
    expect(ids.backward(`a/${HERE}/${FOREIGN}`)).toBe(`a/${THERE}/${FOREIGN}`);
  });

  it("occur in a name only if their object has another one here, or none", () => {
    expect([THERE, LOST, KEPT, FOREIGN].map((id) => ids.occurIn(`users/${id}`))).toEqual([true, true, false, false]);
  });
});
