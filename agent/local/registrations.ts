import { DiscoError } from "../../lib/errors.ts";
import { parseDrain } from "../../protocol/api/index.ts";
import type { CheckContent, ServiceContent } from "../endpoints/index.ts";
import { type CheckPlan, inheritedServiceFields, maintenanceId, type Source } from "../registration/index.ts";
import type { CatalogSync } from "./catalog-sync.ts";
import { type CheckHealth, unknownCheckError } from "./check-health.ts";
import type { LocalAgent, LocalCheck, LocalService } from "./local-agent.ts";
import type { LocalStore } from "./local-store.ts";
import { createMaintenancePlan } from "./maintenance.ts";
import type { Overrides } from "./overrides.ts";
import type { RegistrationTable } from "./registration-table.ts";
import { isStoredOnDisk, unconfirmedCheckId } from "./unconfirmed.ts";

export interface RegistrationDependencies {
	readonly table: RegistrationTable;
	readonly store: LocalStore;
	readonly health: CheckHealth;
	readonly overrides: Overrides;
	readonly sync: Pick<CatalogSync, "write">;
}

/** The functions of `LocalAgent` that change registrations. */
export type Registrations = Pick<
	LocalAgent,
	| "registerService"
	| "deregisterService"
	| "registerCheck"
	| "deregisterCheck"
	| "serviceMaintenance"
	| "setWeight"
	| "nodeMaintenance"
>;

/**
 * Registers and deregisters services and checks. Each function changes the state in memory first, then on disk, then in
 * the catalog. A service is saved and published at the same time, so that it gets requests sooner. If a crash
 * interrupts a change before it reaches the disk, that change was never acknowledged.
 */
export function createRegistrations({
	table,
	store,
	health,
	overrides,
	sync,
}: RegistrationDependencies): Registrations {
	/**
	 * Notifies the clients that are waiting for a change on this agent, and writes the change to the catalog. `units`
	 * holds the IDs of the affected services, or an empty string for the node.
	 */
	function publish(units: Iterable<string>, checkIds?: readonly string[]): Promise<void> {
		table.notify();
		return sync.write(units, checkIds);
	}

	async function removeCheckFiles(id: string): Promise<void> {
		await Promise.all([store.removeCheck(id), store.removeTtlState(id)]);
	}

	/** Returns whether the service takes its ID from another container, which an operator has taken out of service. */
	function endsMaintenance({ content, container }: LocalService): boolean {
		const previous = table.services.get(content.id);
		if (container === undefined || previous === undefined || previous.container === container) return false;

		const hasMaintenance = overrides.find(previous)?.maintenance !== undefined;
		return hasMaintenance ? table.checks.has(maintenanceId(content.id)) : hasRequestedDrain(table, content.id);
	}

	const registerService: LocalAgent["registerService"] = async (content, ownPlans, options) => {
		const { token, source = "api", container } = options;
		const registered: LocalService = { content, token, source, ...(container !== undefined && { container }) };
		const { weight, maintenance } = overrides.find(registered) ?? {};
		const service = weight === undefined ? registered : withWeight(registered, weight);

		const plans = maintenance === undefined ? ownPlans : [...ownPlans, createMaintenancePlan(content, maintenance)];
		for (const id of findMovedProbeIds(table, content.id, plans)) health.remove(id);
		const addedChecks = plans.map((plan) => createCheck(table, withServiceFields(plan, content), token, source));
		const addedIds = new Set(addedChecks.map(({ current }) => current.checkId));
		const replacedIds = options.replaceExistingChecks ? findReplacedCheckIds(table, content.id, addedIds) : [];
		if (maintenance === undefined && endsMaintenance(service)) replacedIds.push(maintenanceId(content.id));

		table.setService(service);
		for (const id of replacedIds) health.remove(id);
		// Registering a restored container again confirms its address, so the check that kept it critical is removed.
		if (table.checks.has(unconfirmedCheckId(content.id))) health.remove(unconfirmedCheckId(content.id));
		const updatedChecks = copyServiceFieldsToChecks(table, content);
		for (const check of addedChecks) health.add(check, { restored: false });
		health.serviceChanged(content.id);

		const changed = [...updatedChecks.filter(({ current }) => !addedIds.has(current.checkId)), ...addedChecks];
		const saves =
			source === "api"
				? [store.saveService(service), ...replacedIds.map(removeCheckFiles), ...changed.map(store.saveCheck)]
				: [];
		await Promise.all([...saves, publish([content.id])]);
	};

	const registerCheck: LocalAgent["registerCheck"] = async (plan, { token, source = "api" }) => {
		const { serviceId } = plan.content;
		const service = table.services.get(serviceId);
		if (serviceId !== "" && service === undefined) {
			throw new DiscoError(
				"SERVICE_UNKNOWN",
				`the check refers to service ID "${serviceId}", but this agent has no such service; register the service first`,
			);
		}

		const completePlan = service === undefined ? plan : withServiceFields(plan, service.content);
		await addCheck(createCheck(table, completePlan, token, source));
	};

	async function addCheck(check: LocalCheck): Promise<void> {
		const { checkId, serviceId } = check.current;
		const previousServiceId = table.checks.get(checkId)?.current.serviceId ?? serviceId;
		health.add(check, { restored: false });
		if (isStoredOnDisk(check)) await store.saveCheck(check);
		await publish(new Set([serviceId, previousServiceId]), [checkId]);
	}

	async function deregisterCheck(id: string): Promise<void> {
		const check = table.checks.get(id);
		if (check === undefined) throw unknownCheckError(id);
		health.remove(id);

		const service = table.services.get(check.current.serviceId);
		const endsOverride = service !== undefined && id === maintenanceId(service.content.id);
		await Promise.all([removeCheckFiles(id), endsOverride && overrides.change(service, { maintenance: undefined })]);
		await publish([check.current.serviceId], [id]);
	}

	async function setMaintenance(
		service: LocalService | undefined,
		enable: boolean,
		reason: string,
		token: string,
	): Promise<void> {
		const id = maintenanceId(service?.content.id);
		// As in Consul, disabling maintenance twice succeeds, and enabling it twice keeps the first reason.
		if (!enable) return table.checks.has(id) ? deregisterCheck(id) : undefined;

		// A container's drain ends by itself, so an operator's maintenance replaces it.
		const isLasting = service?.container !== undefined && parseDrain(reason) === undefined;
		const isNew = isLasting ? overrides.find(service)?.maintenance === undefined : !table.checks.has(id);
		if (!isNew) return;

		await Promise.all([
			isLasting && overrides.change(service, { maintenance: reason }),
			addCheck(createCheck(table, createMaintenancePlan(service?.content, reason), token, "api")),
		]);
	}

	return {
		registerService,

		async deregisterService(id) {
			if (!table.removeService(id)) throw unknownServiceError(id);
			const checkIds = [...table.checksOf(id)].map(({ current }) => current.checkId);
			for (const checkId of checkIds) health.remove(checkId);
			health.serviceChanged(id);

			await Promise.all([store.removeService(id), ...checkIds.map(removeCheckFiles)]);
			await publish([id]);
		},

		registerCheck,
		deregisterCheck,

		async serviceMaintenance(id, enable, reason, token) {
			const service = table.services.get(id);
			if (service === undefined) throw unknownServiceError(id);
			await setMaintenance(service, enable, reason, token);
		},

		async setWeight(id, weight) {
			const known = table.services.get(id);
			if (known === undefined) throw unknownServiceError(id);
			if (known.source !== "api")
				throw new DiscoError("SERVICE_IN_FILE", `a file defines the service "${id}"; set "weights" there, and reload`);

			const service = withWeight(known, weight);
			table.setService(service);
			await Promise.all([overrides.change(service, { weight }), store.saveService(service), publish([id])]);
		},

		nodeMaintenance: (enable, reason, token) => setMaintenance(undefined, enable, reason, token),
	};
}

/** An instance whose registration gives it another weight during a warning keeps that, unless it is the higher one. */
function withWeight(service: LocalService, weight: number): LocalService {
	const { passing, warning } = service.content.weights;
	const weights = { passing: weight, warning: warning === passing ? weight : Math.min(warning, weight) };
	return { ...service, content: { ...service.content, weights } };
}

function unknownServiceError(id: string): DiscoError {
	return new DiscoError(
		"SERVICE_UNKNOWN",
		`this agent has no service with ID "${id}"; use the service's ID, not its name`,
	);
}

/**
 * Creates a check for the table. As in Consul, a check that is already registered keeps its status and output, even if
 * its definition has changed.
 */
function createCheck(table: RegistrationTable, registered: CheckPlan, token: string, source: Source): LocalCheck {
	const existing = table.checks.get(registered.content.checkId)?.current;
	const result: Partial<CheckContent> =
		existing === undefined ? {} : { status: existing.status, output: existing.output };
	return { registered, current: Object.freeze({ ...registered.content, ...result }), token, source };
}

/**
 * Returns the IDs of a restored container's checks that get a new target when it is confirmed. Their results must not
 * be kept, because they may come from another container that has taken the previous address.
 */
function findMovedProbeIds(table: RegistrationTable, serviceId: string, plans: readonly CheckPlan[]): string[] {
	if (!table.checks.has(unconfirmedCheckId(serviceId))) return [];

	const targetOf = ({ http, target }: CheckPlan) => http?.url ?? target;
	return plans.flatMap((plan) => {
		const { checkId } = plan.content;
		const existing = table.checks.get(checkId)?.registered;
		return existing !== undefined && targetOf(existing) !== targetOf(plan) ? checkId : [];
	});
}

/** Returns the check with its service's name and tags, which API responses about checks include. */
function withServiceFields(plan: CheckPlan, service: ServiceContent): CheckPlan {
	return { ...plan, content: { ...plan.content, ...inheritedServiceFields(service) } };
}

/**
 * Returns the IDs of the checks that are removed when a service is registered with `replaceExistingChecks`: all of its
 * checks except the newly added ones and the maintenance check.
 */
function findReplacedCheckIds(table: RegistrationTable, serviceId: string, addedIds: ReadonlySet<string>): string[] {
	return [...table.checksOf(serviceId)]
		.map(({ current }) => current.checkId)
		.filter((checkId) => !addedIds.has(checkId) && checkId !== maintenanceId(serviceId));
}

/** Copies the name and tags of a service to its checks. Returns the checks that changed. */
function copyServiceFieldsToChecks(table: RegistrationTable, service: ServiceContent): LocalCheck[] {
	const copied = inheritedServiceFields(service);
	const changed = [...table.checksOf(service.id)]
		.filter(
			({ current }) =>
				current.serviceName !== copied.serviceName ||
				JSON.stringify(current.serviceTags) !== JSON.stringify(copied.serviceTags),
		)
		.map((check) => ({
			...check,
			registered: { ...check.registered, content: { ...check.registered.content, ...copied } },
			current: Object.freeze({ ...check.current, ...copied }),
		}));

	for (const check of changed) table.setCheck(check);
	return changed;
}

/** Returns whether an operator has drained a service. Unlike maintenance, that ends with the run of its container. */
export function hasRequestedDrain(table: RegistrationTable, serviceId: string): boolean {
	return parseDrain(table.checks.get(maintenanceId(serviceId))?.current.notes ?? "")?.isRequested === true;
}
