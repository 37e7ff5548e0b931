import type { RuntimeConfig } from "../config/index.ts";

/**
 * Returns whether this agent works with other agents or with etcd. Those can fall behind or go silent without an event
 * at this agent, so the chores that watch them cannot sleep.
 */
export function dependsOnOthers({ engine }: Pick<RuntimeConfig, "engine">, members: readonly unknown[]): boolean {
	return members.length > 1 || engine !== undefined;
}
