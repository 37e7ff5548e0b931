import { withoutPause } from "../../../lib/async/steps.ts";
import type { StateStore } from "../../state/index.ts";
import type { World } from "./world.ts";

/** Checks that all servers have the same keys and sessions. */
export function checkStoresEqual(
	world: World & { readonly servers: readonly { readonly store: StateStore | undefined }[] },
	servers = world.servers,
): void {
	const keyLists = servers.map(({ store }) => toCanonicalJson(store && withoutPause(store.kvList("")).value));
	const sessions = servers.map(({ store }) => toCanonicalJson(store?.sessions().value));
	for (const serialized of [keyLists, sessions])
		if (new Set(serialized).size > 1)
			world.invariants.reportViolation("state machines differ after everything was applied");
}

/** Serializes records so that equal records produce the same text, regardless of field order. */
export function toCanonicalJson(records: unknown): string {
	return JSON.stringify(records, canonicalize) ?? "";
}

function canonicalize(_: string, value: unknown): unknown {
	if (typeof value === "bigint") return `${value}n`;
	if (typeof value !== "object" || value === null || Array.isArray(value)) return value;
	return Object.fromEntries(Object.entries(value).sort(([a], [b]) => (a < b ? -1 : 1)));
}
