import type { CheckContent, ServiceContent } from "../endpoints/index.ts";
import type { CatalogUnit } from "./catalog-diff.ts";
import type { RegistrationTable } from "./registration-table.ts";

/**
 * The catalog entries that the agent registers for its own node: the `consul` service (on servers) and the `serfHealth`
 * check.
 */
export interface OwnRegistrations {
	readonly service?: ServiceContent;
	readonly checks: readonly CheckContent[];
}

/**
 * The catalog is written in units. Each service with its checks is a unit that is named after the service's ID. This is
 * the name of the one additional unit, which holds the node's own checks and the `consul` service.
 */
export const nodeUnit = "";

/**
 * Returns a unit as it should appear in the catalog, or an empty unit if its service was removed. If `checkIds` is
 * given, only those checks are included.
 */
export function buildDesiredUnit(
	table: RegistrationTable,
	own: OwnRegistrations | undefined,
	unit: string,
	checkIds?: Iterable<string>,
): CatalogUnit {
	const service = unit === nodeUnit ? own?.service : table.services.get(unit)?.content;
	const checks = new Map<string, CheckContent>();
	if (unit !== nodeUnit && service === undefined) return { checks };

	const ownChecks = unit === nodeUnit ? (own?.checks ?? []) : [];
	if (checkIds === undefined) {
		for (const check of ownChecks) checks.set(check.checkId, check);
		for (const { current } of table.checksOf(unit)) checks.set(current.checkId, current);
	} else {
		for (const id of checkIds) {
			const registered = table.checks.get(id)?.current;
			const check = registered?.serviceId === unit ? registered : ownChecks.find(({ checkId }) => checkId === id);
			if (check !== undefined) checks.set(id, check);
		}
	}

	return service === undefined ? { checks } : { service, checks };
}
