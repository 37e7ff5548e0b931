import type { CatalogTables } from "./catalog/tables.ts";
import type { CheckRecord, SessionRecord } from "./records.ts";

/** Returns whether a check tracks a session. `SessionName` in its definition is the name of that session. */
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
	if (name === "") return;

	const status = isAlive ? "passing" : "critical";
	const output = `Session '${id}' ${isAlive ? "in force" : "is invalid"}`;

	for (const check of catalog.checksOfNode(node)) {
		if (!isSessionCheck(check) || check.definition["SessionName"] !== name) continue;
		if (check.status === status && check.output === output) continue;
		catalog.putCheck(index, { ...check, status, output, modifyIndex: index });
	}
}
