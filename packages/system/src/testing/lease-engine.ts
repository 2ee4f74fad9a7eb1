/**
 * An engine that grants leases, and an external system with its credentials: like a database engine without a database.
 * It stores its rows as any engine does. All nodes of a test share the external system, which can be made to fail or
 * hang.
 */
import {
  type BackendFactory,
  defineBackend,
  definePath,
  type HeldLease,
  type JobKind,
  type PathDefinition,
  type RevokeContext,
  type RowReader,
  refused,
} from "@strongroom/logical";
import { fromUtf8, StrongroomError, toHex, utf8 } from "@strongroom/runtime";

class OutsideError extends StrongroomError {
  readonly code = "outside";
}

/** The external system in which credentials are created and removed. */
export class OutsideWorld {
  /** Credentials that work. */
  readonly live: Set<string> = new Set();
  /** Every credential whose removal was requested, in order, with repetitions. */
  readonly asked: string[] = [];
  /** While true, removals fail. */
  failing = false;
  /** While set, each removal warns with this text. */
  warning: string | undefined;
  /** While set, removals wait for it. */
  hold: Promise<void> | undefined;
  /** The highest number of concurrent removals. */
  atATime = 0;
  /** The name of each rotation that was attempted, in order. */
  readonly rotations: string[] = [];
  /** The effect of a rotation. */
  rotate: (name: string) => Promise<void> = () => Promise.resolve();
  /** The time that a rotation may take. */
  rotationLimitMs = 60_000;
  #now = 0;

  async undo(credential: string): Promise<void> {
    this.asked.push(credential);
    this.#now++;
    this.atATime = Math.max(this.atATime, this.#now);
    try {
      await this.hold;
      if (this.failing) throw new OutsideError("the outside world does not answer");
      this.live.delete(credential);
    } finally {
      this.#now--;
    }
  }
}

/**
 * Mounted as `lease-test`: `roles/:name {ttl, max_ttl, renewable}` configures what `creds/:name` grants. With the mount
 * option `effect = "none"` its leases have no effect to undo. Each role has a lane.
 * `rotations/:name {period, lane}` has a job that runs once in each period.
 */
export function leaseEngine(world: OutsideWorld): BackendFactory {
  const role = definePath({
    pattern: "roles/:name",
    effect: "setting",
    fields: {
      name: { type: "string", description: "The role." },
      ttl: { type: "duration", description: "Of its leases; 0: the mount's.", default: 0 },
      max_ttl: { type: "duration", description: "Of its leases at most; 0: the mount's.", default: 0 },
      renewable: { type: "bool", description: "Whether its leases are.", default: true },
    },
    operations: {
      update: {
        summary: "Make a role.",
        handler: (context, _request, fields) => {
          const grant = [fields.get("ttl"), fields.get("max_ttl"), fields.get("renewable")];
          context.storage.put(`roles/${fields.get("name")}`, utf8(JSON.stringify(grant)));
          return { kind: "empty" };
        },
      },
    },
    synopsis: "Roles.",
    description: "What a role's leases are like.",
  });
  const creds = definePath({
    pattern: "creds/:name",
    effect: "credential",
    fields: { name: { type: "string", description: "The role." } },
    operations: {
      read: {
        summary: "A credential.",
        prepare: async ({ entropy }) => {
          const credential = toHex(entropy.bytes(8));
          world.live.add(credential);
          return credential;
        },
        handler: (context, _request, fields) => {
          const bytes = context.storage.get(`roles/${fields.get("name")}`);
          if (bytes === undefined) throw refused("unknown role");
          const [ttlSeconds, maxTtlSeconds, renewable] = JSON.parse(fromUtf8(bytes)) as [number, number, boolean];
          const credential = String(context.prepared);
          const internal = { credential };
          return { kind: "data", data: { credential }, lease: { ttlSeconds, maxTtlSeconds, renewable, internal } };
        },
      },
    },
    synopsis: "Credentials.",
    description: "Each has a lease.",
  });
  return {
    type: "lease-test",
    category: "secret",
    create: ({ options }) =>
      defineBackend({
        type: "lease-test",
        help: "Credentials with leases.",
        paths: [role, creds, rotationPath, rotatePath(world, "rotation"), rotatePath(world, "root-rotation")],
        jobs: [rotationJobs(world)],
        importedLeases: { add: (_context, { data }) => ({ credential: data.required("credential") }) },
        ...(options.get("effect") === "none"
          ? {}
          : {
              revoke(context: RevokeContext, lease: HeldLease) {
                if (world.warning !== undefined) context.warn(world.warning);
                return world.undo(lease.internal["credential"] as string);
              },
              laneOf: (lease: HeldLease) => lease.path,
            }),
      }),
  };
}

interface Rotation {
  readonly periodMs: number;
  readonly dueMs: number;
  readonly lane: string;
}

const rotationPath = definePath({
  pattern: "rotations/:name",
  effect: "setting",
  fields: {
    name: { type: "string", description: "The rotation." },
    period: { type: "duration", description: "The time between two runs.", default: 5 },
    lane: { type: "string", description: "The connection.", default: "" },
  },
  operations: {
    update: {
      summary: "Schedule a rotation.",
      handler: ({ storage, nowMs }, { path }, fields) => {
        const periodMs = 1000 * fields.get("period");
        storage.put(path, utf8(JSON.stringify({ periodMs, dueMs: nowMs + periodMs, lane: fields.get("lane") })));
        return { kind: "empty" };
      },
    },
    delete: {
      summary: "Cancel a rotation.",
      handler: ({ storage }, { path }) => {
        storage.delete(path);
        return { kind: "empty" };
      },
    },
  },
  synopsis: "Rotations.",
  description: "Each has a job.",
});

function rotatePath(world: OutsideWorld, kind: "rotation" | "root-rotation"): PathDefinition {
  const run = () => {
    world.rotations.push(kind);
    return Promise.resolve({ kind: "empty" } as const);
  };
  return definePath({
    pattern: kind,
    effect: kind,
    fields: {},
    operations: { update: { summary: "Rotate now.", handler: () => ({ kind: "effect", run }) } },
    synopsis: "A rotation at a client's request.",
    description: "It reaches the external system.",
  });
}

function rotationJobs(world: OutsideWorld): JobKind {
  const read = (storage: RowReader, name: string): Rotation | undefined => {
    const row = storage.get(`rotations/${name}`);
    return row && (JSON.parse(fromUtf8(row)) as Rotation);
  };
  return {
    rows: "rotations/",
    plan: read,
    get limitMs() {
      return world.rotationLimitMs;
    },
    async run(context, name) {
      world.rotations.push(name);
      await world.rotate(name);
      await context.write((storage) => {
        const row = read(storage, name);
        if (row === undefined) return;
        storage.put(`rotations/${name}`, utf8(JSON.stringify({ ...row, dueMs: context.nowMs() + row.periodMs })));
      });
    },
  };
}
