import { DiscoError } from "../../lib/errors.ts";
import type { CheckContent, ServiceContent } from "../endpoints/index.ts";
import { type CheckPlan, inheritedServiceFields, maintenanceId, type Source } from "../registration/index.ts";
import type { CatalogSync } from "./catalog-sync.ts";
import { type CheckHealth, unknownCheckError } from "./check-health.ts";
import type { LocalAgent, LocalCheck, LocalService } from "./local-agent.ts";
import type { LocalStore } from "./local-store.ts";
import { createMaintenancePlan } from "./maintenance.ts";
import type { RegistrationTable } from "./registration-table.ts";
import { isStoredOnDisk, unconfirmedCheckId } from "./unconfirmed.ts";

export interface RegistrationDependencies {
	readonly table: RegistrationTable;
	readonly store: LocalStore;
	readonly health: CheckHealth;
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
	| "nodeMaintenance"
>;

/**
 * Registers and deregisters services and checks. Each function changes the state in memory first, then on disk, then in
 * the catalog. A service is saved and published at the same time, so that it gets requests sooner. If a crash
 * interrupts a change before it reaches the disk, that change was never acknowledged.
 */
export function createRegistrations({ table, store, health, sync }: RegistrationDependencies): Registrations {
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

	const registerService: LocalAgent["registerService"] = async (content, plans, options) => {
		const { token, source = "api" } = options;
		const service: LocalService = { content, token, source };
		const addedChecks = plans.map((plan) => createCheck(table, withServiceFields(plan, content), token, source));
		const addedIds = new Set(addedChecks.map(({ current }) => current.checkId));
		const replacedIds = options.replaceExistingChecks ? findReplacedCheckIds(table, content.id, addedIds) : [];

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
		await removeCheckFiles(id);
		await publish([check.current.serviceId], [id]);
	}

	async function setMaintenance(
		service: LocalService | undefined,
		enable: boolean,
		reason: string,
		token: string,
	): Promise<void> {
		const id = maintenanceId(service?.content.id);
		// As in Consul, enabling maintenance twice keeps the first reason, and disabling it twice succeeds.
		if (table.checks.has(id) === enable) return;
		if (enable) await addCheck(createCheck(table, createMaintenancePlan(service?.content, reason), token, "api"));
		else await deregisterCheck(id);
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

		nodeMaintenance: (enable, reason, token) => setMaintenance(undefined, enable, reason, token),
	};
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
