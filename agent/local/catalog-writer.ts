import { errorCode } from "../../lib/errors.ts";
import { nodeMaintenanceId } from "../../protocol/api/index.ts";
import type { CheckContent, Endpoints, Locality, NodeRecord, ServiceContent, StringMap } from "../endpoints/index.ts";
import { type AgentTokens, noAgentTokens } from "./agent-tokens.ts";
import { type CatalogUnit, diffUnit, isInSync, sameMap, type UnitChanges } from "./catalog-diff.ts";
import { buildDesiredUnit, nodeUnit, type OwnRegistrations } from "./desired-unit.ts";
import type { RegistrationTable } from "./registration-table.ts";
import { createRegistrationTokens } from "./registration-tokens.ts";

/** The fields of this node's record in the catalog. */
export interface NodeIdentity {
	readonly id: string;
	readonly node: string;
	readonly address: string;
	readonly datacenter: string;
	readonly taggedAddresses: StringMap;
	readonly meta: StringMap;
	readonly locality?: Locality;
}

/**
 * A unit (a service with its checks, or the node's own checks) as it is stored in the catalog, as far as this agent
 * knows.
 */
export interface PresentUnit {
	service?: ServiceContent;
	readonly checks: Map<string, CheckContent>;
}

export interface CatalogWriterOptions {
	readonly identity: NodeIdentity;
	/**
	 * The `consul` service and the `serfHealth` check of this node, if the agent registers them itself. Undefined if the
	 * leader maintains them from gossip.
	 */
	readonly own: OwnRegistrations | undefined;
	readonly table: RegistrationTable;
	readonly endpoints: Endpoints;
	/** The tokens for the node, and for registrations without their own token. Default: no tokens. */
	readonly tokens?: AgentTokens;
	/**
	 * Returns true if the write of the check's new output is being delayed, so a different output in the catalog does not
	 * count as a difference.
	 */
	readonly isOutputDelayed: (checkId: string) => boolean;
}

/**
 * Writes units to the catalog. A unit is a service with its checks, named after the service's ID, or the checks of the
 * node itself (`nodeUnit`).
 */
export interface CatalogWriter {
	/**
	 * Makes the unit in the catalog match the agent's registrations. `present` is what the catalog currently holds; it is
	 * updated after each step, so that a retry after a failure starts from what was actually written. With `checkIds`,
	 * writes only those checks.
	 */
	write(unit: string, present: PresentUnit, checkIds?: ReadonlySet<string>): Promise<void>;
	/** Returns true if `write` would change something in the catalog. */
	needsWrite(unit: string, present: PresentUnit): boolean;
	/**
	 * Reports the node's record as it was just read from the catalog (undefined if there is none). If the record is
	 * outdated, the node is written again with the next write.
	 */
	observeNode(record: NodeRecord | undefined): void;
}

/**
 * Maximum number of concurrent writes; additional writes wait. The limit is high because the Raft log stores concurrent
 * writes with a single fsync.
 */
const writesInFlightMax = 128;

export function createCatalogWriter(options: CatalogWriterOptions): CatalogWriter {
	const { identity, own, table, endpoints, isOutputDelayed } = options;
	const tokens = createRegistrationTokens(table, options.tokens ?? noAgentTokens);

	/** Whether the node's record in the catalog is up to date. */
	let nodeInSync = false;
	/** Whether the catalog has rejected the node's record since the last comparison. */
	let isNodeDenied = false;
	// The write of the node's record that is in progress. Concurrent callers share it.
	let nodeWrite: Promise<void> | undefined;
	let writesInFlight = 0;
	const writesWaiting: (() => void)[] = [];

	async function withWriteSlot(write: () => Promise<void>): Promise<void> {
		if (writesInFlight >= writesInFlightMax) await new Promise<void>((resolve) => writesWaiting.push(resolve));

		writesInFlight++;
		try {
			await write();
		} finally {
			writesInFlight--;
			writesWaiting.shift()?.();
		}
	}

	async function writeChanges(unit: string, present: PresentUnit, checkIds?: ReadonlySet<string>): Promise<void> {
		const changes = diffUnit(
			buildDesiredUnit(table, own, unit, checkIds),
			checkIds === undefined ? present : pickChecks(present, checkIds),
			isOutputDelayed,
		);

		const { register } = changes;
		const mayAddNode = unit === nodeUnit ? !nodeInSync : register !== undefined;
		const maintenance = mayAddNode ? table.checks.get(nodeMaintenanceId)?.current : undefined;
		if (maintenance !== undefined) await writeMaintenance(maintenance);

		if (register !== undefined) await writeRegistration(unit, present, register);
		else if (unit === nodeUnit && !nodeInSync) await writeNode();

		if (changes.deregisterService && present.service !== undefined) {
			const { id } = present.service;
			await deregister({ serviceId: id }, tokens.forRemovedService(id));
			delete present.service;
			present.checks.clear();
		}

		for (const checkId of changes.deregisterChecks) {
			// If the check moved to another unit, that unit has registered it under the same ID, so it must stay.
			const owner = table.checks.get(checkId)?.current.serviceId;
			if (owner === undefined || owner === unit) await deregister({ checkId }, tokens.forRemovedCheck(checkId));
			present.checks.delete(checkId);
		}
	}

	/**
	 * Writes a service with its checks. Checks that have a different token are written separately, so that they do not
	 * gain the permissions of the service's token.
	 */
	async function writeRegistration(
		unit: string,
		present: PresentUnit,
		{ service, checks }: NonNullable<UnitChanges["register"]>,
	): Promise<void> {
		const token = tokens.forUnit(unit);
		const byToken = new Map<string, CheckContent[]>([[token, []]]);
		for (const check of checks) {
			const sameTokenChecks = byToken.get(tokens.forCheck(check));
			if (sameTokenChecks === undefined) byToken.set(tokens.forCheck(check), [check]);
			else sameTokenChecks.push(check);
		}

		for (const [groupToken, group] of byToken) {
			const isServiceWritten = service === undefined || service === present.service;
			const isServiceGroup = groupToken === token;
			// Skip the service's group if it has nothing new to write and other groups follow.
			const isRedundant = isServiceGroup && group.length === 0 && isServiceWritten && byToken.size > 1;
			if (isRedundant) continue;

			// The catalog rejects checks of an unknown service, so the service is written with its own token's group, which
			// is the first one in the map.
			const includesService = service !== undefined && isServiceGroup;
			await register(includesService ? { service, checks: group } : { checks: group }, { token: groupToken });
			if (includesService) present.service = service;
			for (const check of group) present.checks.set(check.checkId, check);
		}

		tokens.remember(unit, checks);
	}

	/**
	 * Writes a registration. Only the agent's own token is expected to have permission to change the node. A registration
	 * with any other token therefore leaves the node unchanged, and an outdated node is first written in a separate
	 * request.
	 */
	async function register(
		registration: { readonly service?: ServiceContent; readonly checks: readonly CheckContent[] },
		{ token }: { readonly token: string },
	): Promise<void> {
		const isAgentToken = token === tokens.forUnit(nodeUnit);
		if (!isAgentToken && !nodeInSync && !isNodeDenied) await writeNode().catch(ignoreDenial);

		await endpoints.catalog.register(
			{ ...identity, skipNodeUpdate: !isAgentToken, ...registration },
			{ datacenter: "", token },
		);
		if (isAgentToken) nodeInSync = true;
	}

	/**
	 * Writes the node's maintenance check ahead of another write. The catalog may have removed the node as lost, and that
	 * write would bring it back as passing.
	 */
	async function writeMaintenance(check: CheckContent): Promise<void> {
		const write = { datacenter: "", token: tokens.forCheck(check) };
		await endpoints.catalog
			.register({ ...identity, skipNodeUpdate: true, checks: [check] }, write)
			.catch((error: unknown) => {
				// The node's own unit logs a denial.
				if (!isDenied(error)) throw error;
			});
	}

	function writeNode(): Promise<void> {
		nodeWrite ??= endpoints.catalog
			.register({ ...identity, skipNodeUpdate: false, checks: [] }, { datacenter: "", token: tokens.forUnit(nodeUnit) })
			.then(() => {
				nodeInSync = true;
			})
			.finally(() => {
				nodeWrite = undefined;
			});
		return nodeWrite;
	}

	/**
	 * Ignores a denied write of the node's record, because the registration may still succeed if the catalog already has
	 * the node. The denial is logged when the node's own unit is written.
	 */
	function ignoreDenial(error: unknown): void {
		if (!isDenied(error)) throw error;
		isNodeDenied = true;
	}

	/**
	 * Removes a registration. If its token was deleted or has lost its permissions, falls back to the agent's own token.
	 */
	async function deregister(
		target: { readonly serviceId: string } | { readonly checkId: string },
		token: string,
	): Promise<void> {
		const deregistration = { node: identity.node, ...target };
		const agentToken = tokens.forUnit(nodeUnit);

		try {
			await endpoints.catalog.deregister(deregistration, { datacenter: "", token });
		} catch (error) {
			if (token === agentToken || !isDenied(error)) throw error;
			await endpoints.catalog.deregister(deregistration, { datacenter: "", token: agentToken });
		}
	}

	return {
		write: (unit, present, checkIds) => withWriteSlot(() => writeChanges(unit, present, checkIds)),
		needsWrite: (unit, present) =>
			(unit === nodeUnit && !nodeInSync) ||
			!isInSync(diffUnit(buildDesiredUnit(table, own, unit), present, isOutputDelayed)),
		observeNode(record) {
			nodeInSync = record !== undefined && isSameNode(identity, record);
			isNodeDenied = false;
		},
	};
}

/** Returns whether an error means that the token lacks a permission or does not exist. */
function isDenied(error: unknown): boolean {
	return ["PERMISSION_DENIED", "ACL_NOT_FOUND"].includes(errorCode(error) ?? "");
}

/** Returns a copy of the unit that contains only the given checks. */
function pickChecks(unit: PresentUnit, checkIds: Iterable<string>): CatalogUnit {
	const checks = new Map<string, CheckContent>();
	for (const id of checkIds) {
		const check = unit.checks.get(id);
		if (check !== undefined) checks.set(id, check);
	}
	return { ...unit, checks };
}

function isSameNode(desired: NodeIdentity, present: NodeRecord): boolean {
	return (
		desired.id === present.id &&
		desired.address === present.address &&
		sameMap(desired.taggedAddresses, present.taggedAddresses ?? {}) &&
		sameMap(desired.meta, present.meta ?? {}) &&
		desired.locality?.region === present.locality?.region &&
		desired.locality?.zone === present.locality?.zone
	);
}
