/** Metrics of the whole process, under the names that Vault's and Prometheus's own clients use. */
import { readdirSync, readFileSync } from "node:fs";
import { getHeapStatistics } from "node:v8";
import type { Worker } from "node:worker_threads";
import { MetricsRegistry, type MetricsSnapshot, orUndefined } from "@strongroom/runtime";

/** `threads`: all besides the calling one. */
export async function processMetrics(threads: readonly Worker[]): Promise<MetricsSnapshot> {
  const metrics = new MetricsRegistry();
  const residentBytes = residentSize();
  const heaps = await Promise.allSettled(threads.map((thread) => thread.getHeapStatistics()));
  const used = [getHeapStatistics(), ...heaps.flatMap((heap) => (heap.status === "fulfilled" ? [heap.value] : []))];
  metrics.gauge("vault_runtime_sys_bytes", "Resident memory of the process.").set(residentBytes);
  metrics
    .gauge("vault_runtime_alloc_bytes", "Memory that the heaps of all threads use, with buffers outside them.")
    .set(used.reduce((sum, heap) => sum + heap.used_heap_size + heap.external_memory, 0));
  metrics.gauge("process_resident_memory_bytes", "Resident memory of the process.").set(residentBytes);
  metrics
    .gauge("process_start_time_seconds", "Start of the process, in seconds since 1970.")
    .set(Math.round(performance.timeOrigin) / 1000);
  const { user, system } = process.cpuUsage();
  metrics
    .counter("process_cpu_seconds_total", "CPU time of the process, user and system.")
    .add((user + system) / 1_000_000);
  const descriptors = openDescriptors();
  if (descriptors !== undefined) {
    metrics.gauge("process_open_fds", "Open file descriptors.").set(descriptors.open);
    metrics.gauge("process_max_fds", "Most file descriptors that the process may open.").set(descriptors.limit);
  }
  return metrics.snapshot();
}

/** Undefined on systems without proc(5). */
function openDescriptors(): { readonly open: number; readonly limit: number } | undefined {
  return orUndefined(() => {
    const limit = /^Max open files\s+(\d+)/m.exec(readFileSync("/proc/self/limits", "utf8"))?.[1];
    return { open: readdirSync("/proc/self/fd").length, limit: Number(limit) };
  });
}

/** A chroot without `/proc` tells only the peak. */
function residentSize(): number {
  return orUndefined(() => process.memoryUsage.rss()) ?? process.resourceUsage().maxRSS * 1024;
}
