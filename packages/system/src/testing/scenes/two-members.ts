/** Two members in memory that answer each other's surveys. */
import { type ConditionReport, present } from "@strongroom/runtime";
import { type ClusterOptions, type MemoryCluster, openCluster } from "../memory-cluster.ts";
import type { CallOptions } from "../test-node.ts";

export class TwoMembers {
  readonly world: MemoryCluster;
  /** The handlers of the members' questions, by the member's id and the question. */
  readonly answers: Map<string, () => Promise<unknown>> = new Map();
  /** Sends a request to the leader's core that asks the other member. */
  readonly asked: CallOptions;

  private constructor(world: MemoryCluster) {
    this.world = world;
    const [core] = world.nodes.map((node, i) => {
      const survey = <T>(name: string, own: () => Promise<T>) => {
        this.answers.set(`${i + 1} ${name}`, own);
        return async (id: number) =>
          JSON.parse(JSON.stringify({ reply: await this.answers.get(`${id} ${name}`)?.() })).reply as T;
      };
      return node.openCore({ process: { ...node.dependencies.process, survey } });
    });
    this.asked = { core: present(core, "there are nodes") };
    this.setMembers({}, {});
  }

  static async open(options: ClusterOptions = {}): Promise<TwoMembers> {
    return new TwoMembers(await openCluster({ ...options, role: "leader" }));
  }

  /** Gives both nodes a view with one member for each argument. */
  setMembers(...changes: readonly object[]): void {
    for (const [i, { cluster }] of this.world.nodes.entries()) {
      const first = present(cluster.summary.members[0], "a cluster has a member");
      const members = changes.map((each, at) => ({
        ...first,
        nodeId: at + 1,
        name: `node-${at + 1}`,
        online: true,
        ...each,
      }));
      cluster.summary = { ...cluster.summary, nodeId: i + 1, members };
    }
  }

  report(options?: CallOptions): Promise<ConditionReport> {
    return this.world.read<ConditionReport>("sys/conditions", { ...this.asked, ...options });
  }

  /** Returns the state, kind, member and subjects of each condition. */
  async list(options?: CallOptions): Promise<string[]> {
    const { conditions, accepted = [] } = await this.report(options);
    return [...conditions, ...accepted].map(({ state, kind, member, subjects }) =>
      [state, kind, member && `@${member}`, ...subjects.map(({ name }) => name)].filter(Boolean).join(" "),
    );
  }

  accept(kind: string, body = {}): Promise<unknown> {
    return this.world.write(`sys/conditions/accept/${kind}`, { reason: "known", ttl: "1h", ...body }, this.asked);
  }
}
