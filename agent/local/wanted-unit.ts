import type { CheckContent, ServiceContent } from "../endpoints/index.ts";
import type { CatalogUnit } from "./catalog-diff.ts";
import type { RegistrationTable } from "./registration-table.ts";

/** The node's entries in the catalog that no client registers: the service `consul` (on servers) and the check `serfHealth`. */
export interface OwnRegistrations {
	readonly service?: ServiceContent;
	readonly checks: readonly CheckContent[];
}

/** Name of the unit with the node's own checks and the service `consul`. All other units have the ID of their service as the name. */
export const nodeUnit = "";

/**
 * Returns a unit as the catalog should have it, or an empty unit if its service was removed. With `checkIds`, the unit has only these of its
 * checks.
 */
export function wantedUnit(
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
