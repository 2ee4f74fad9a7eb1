/** The operations of a link, as trials of the contract for faults. */
import assert from "node:assert/strict";
import type { Operations } from "@strongroom/secrets/testing";
import type { Body } from "./link-scene.ts";
import { linkScene, runLink, writeLink } from "./link-scene.ts";

/** The cloud's vault, as the test reaches it without the proxy. */
interface Remote {
  /** The fields of a link through the proxy. */
  fields(): Body;
  put(name: string, value: string): unknown;
  /** Undefined for a secret that is absent, deleted or disabled. */
  value(name: string): unknown;
  /** Shortens the listings of later trials. */
  clear?(): void;
}

/** The link is in step before each operation, with the secrets `kept` and `changed`. */
export function linkOperations(remote: Remote): Operations {
  let trials = 0;
  const operation =
    (direction: "mirror" | "push", changes: Readonly<Record<string, string | undefined>>) => async () => {
      const [world, prefix] = [await linkScene({ background: false }), `t${++trials}-`];
      const put = (name: string, value: string | undefined): unknown => {
        if (value === undefined) return world.data("delete", `secret/metadata/app/${name}`);
        return direction === "push" ? world.put(`app/${name}`, { value }) : remote.put(prefix + name, value);
      };
      const read = async (name: string): Promise<unknown> => {
        if (direction === "mirror") return ((await world.get(`app/${name}`)) as Body | undefined)?.["value"];
        const text = await remote.value(prefix + name);
        return typeof text === "string" && text.startsWith("{") ? JSON.parse(text).value : text;
      };
      const first = { kept: "first", changed: "first" };
      remote.clear?.();
      for (const [name, value] of Object.entries(first)) await put(name, value);
      assert.equal(
        (await writeLink(world, { ...remote.fields(), direction, prefix, delete: true }))?.["state"],
        "synced",
      );
      for (const [name, value] of Object.entries(changes)) await put(name, value);
      return {
        async run() {
          world.time.advance(3_600_000);
          await world.node.core.background.run("scheduler");
          const status = await world.read("secret/links/cloud");
          if (status?.["state"] !== "synced") throw new Error(JSON.stringify(status));
        },
        async check() {
          assert.equal(await read("kept"), "first");
          assert.equal((await runLink(world, 3600))?.["state"], "synced");
          for (const [name, value] of Object.entries({ ...first, ...changes }))
            assert.equal(await read(name), value, `the secret ${name} is out of step`);
          await world.node.core.close();
        },
      };
    };
  return {
    "mirrors secrets": operation("mirror", { changed: "second", added: "first" }),
    "pushes secrets": operation("push", { changed: "second", added: "first" }),
    "pushes a deletion": operation("push", { changed: undefined }),
  };
}
