import type { CatalogTables } from "./catalog/tables.ts";
import type { CheckRecord, SessionRecord } from "./records.ts";

/** Returns whether a check reports the state of a session. Its definition names that session in `SessionName`. */
export function isSessionCheck({ type }: CheckRecord): boolean {
	return type === "session";
}

/** Updates the node's checks that track this session: they pass while it is alive and become critical when it ends. */
export function setSessionChecks(
	catalog: CatalogTables,
	index: number,
	{ id, name, node }: SessionRecord,
	isAlive: boolean,
): void {
	// Checks refer to sessions by name, so no check can track a session that has no name.
	if (name === "") return;

	const status = isAlive ? "passing" : "critical";
	const output = `Session '${id}' ${isAlive ? "in force" : "is invalid"}`;

	for (const check of catalog.checksOfNode(node)) {
		if (!isSessionCheck(check) || check.definition["SessionName"] !== name) continue;
		if (check.status === status && check.output === output) continue;
		catalog.putCheck(index, { ...check, status, output, modifyIndex: index });
	}
}
