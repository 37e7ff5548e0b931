import { type CheckContent, isNoResultMark, type ServiceContent, sameContent } from "../endpoints/index.ts";

/**
 * The unit in which the agent syncs with the catalog: either a service with its checks, or the checks of the node
 * itself. Each unit is written as one registration.
 */
export interface CatalogUnit {
	readonly service?: ServiceContent;
	readonly checks: ReadonlyMap<string, CheckContent>;
}

/**
 * The writes that bring a unit in the catalog to the desired state. The registration is written first, then the
 * removals.
 */
export interface UnitChanges {
	/** Undefined if nothing has to be registered. Contains only the checks that differ. */
	readonly register?: { readonly service?: ServiceContent; readonly checks: readonly CheckContent[] };
	readonly deregisterService: boolean;
	readonly deregisterChecks: readonly string[];
}

/**
 * Compares the desired state of a unit with its actual state in the catalog, and returns the necessary writes.
 *
 * `ignoreOutput` returns true for checks whose output alone is no reason to write yet, because such updates are delayed
 * (`check_update_interval`).
 */
export function diffUnit(
	desired: CatalogUnit,
	actual: CatalogUnit,
	ignoreOutput: (checkId: string) => boolean,
): UnitChanges {
	// The catalog removes a service's checks together with the service, so they need no separate removals.
	if (desired.service === undefined && actual.service !== undefined) {
		return { deregisterService: true, deregisterChecks: [] };
	}

	const checks = [...desired.checks.values()].filter((check) => {
		const stored = actual.checks.get(check.checkId);
		return stored === undefined || !sameCheck(check, stored, ignoreOutput(check.checkId));
	});
	const serviceDiffers =
		desired.service !== undefined && (actual.service === undefined || !sameService(desired.service, actual.service));
	const deregisterChecks = [...actual.checks.keys()].filter((checkId) => !desired.checks.has(checkId));

	const needsRegistration = checks.length > 0 || serviceDiffers;
	if (!needsRegistration) return { deregisterService: false, deregisterChecks };

	// Always send the service together with its checks, because the catalog rejects checks of an unknown service.
	const register = desired.service === undefined ? { checks } : { service: desired.service, checks };
	return { register, deregisterService: false, deregisterChecks };
}

/** Returns true if nothing has to be written. */
export function isInSync(changes: UnitChanges): boolean {
	return changes.register === undefined && !changes.deregisterService && changes.deregisterChecks.length === 0;
}

type Equality<Value> = (a: Value, b: Value) => boolean;

/**
 * Custom comparisons for fields where null equals an empty list or map, or where `sameContent` is too slow. All other
 * fields are compared with `sameContent`.
 */
const fieldComparisons: { readonly [Name in keyof ServiceContent]?: Equality<ServiceContent[Name]> } = {
	weights: (a, b) => a.passing === b.passing && a.warning === b.warning,
	tags: (a, b) => sameList(a ?? [], b ?? []),
	meta: (a, b) => sameMap(a ?? {}, b ?? {}),
	taggedAddresses: (a, b) => sameMap(a ?? {}, b ?? {}, (x, y) => x.address === y.address && x.port === y.port),
};

const ignoredFields: ReadonlySet<string> = new Set(["node", "createIndex", "modifyIndex"]);

/** Compares the content only. The indexes and the node of either record are ignored. */
function sameService(a: ServiceContent, b: ServiceContent): boolean {
	const isSame = (name: keyof ServiceContent) => {
		const same = (fieldComparisons[name] ?? sameContent) as Equality<unknown>;
		return a[name] === b[name] || ignoredFields.has(name) || same(a[name], b[name]);
	};

	// Go through the fields of both records, because each can have optional fields that the other one does not.
	return [a, b].every((each) => (Object.keys(each) as (keyof ServiceContent)[]).every(isSame));
}

/**
 * Compares the fields of a check that the catalog exposes, not how the check is run. With `ignoreOutput`, the output is
 * ignored too.
 */
function sameCheck(a: CheckContent, b: CheckContent, ignoreOutput = false): boolean {
	return (
		a.checkId === b.checkId &&
		a.name === b.name &&
		a.status === b.status &&
		isNoResultMark(a.definition) === isNoResultMark(b.definition) &&
		a.notes === b.notes &&
		(ignoreOutput || a.output === b.output) &&
		a.serviceId === b.serviceId &&
		a.serviceName === b.serviceName &&
		sameList(a.serviceTags ?? [], b.serviceTags ?? [])
	);
}

/** Compares two maps, regardless of the order of their keys. `same` compares the values. */
export function sameMap<Value>(
	a: Readonly<Record<string, Value>>,
	b: Readonly<Record<string, Value>>,
	same: (x: Value, y: Value) => boolean = Object.is,
): boolean {
	const keys = Object.keys(a);
	return (
		keys.length === Object.keys(b).length &&
		keys.every((key) => Object.hasOwn(b, key) && same(a[key] as Value, b[key] as Value))
	);
}

function sameList(a: readonly string[], b: readonly string[]): boolean {
	return a.length === b.length && a.every((item, index) => item === b[index]);
}
