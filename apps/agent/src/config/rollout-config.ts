/** The `rollout` block. */
import { type RolloutSettings, rolloutSettingsOf } from "@strongroom/delivery";
import type { Section } from "./section.ts";

export function readRollout(section: Section): RolloutSettings {
  const given = {
    group: section.text("group"),
    max_unavailable: section.integer("max_unavailable", 0, Number.MAX_SAFE_INTEGER),
    health_url: section.text("health_url"),
    health_command: section.command("health_command"),
    min_healthy_time: section.durationMs("min_healthy_time"),
    health_timeout: section.durationMs("health_timeout"),
    splay: section.durationMs("splay"),
  };
  return rolloutSettingsOf(given, String, (problem) => section.report(`in rollout, ${problem}`, section.position));
}
