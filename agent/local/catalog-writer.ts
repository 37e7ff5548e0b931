import { errorCode } from "../../lib/errors.ts";
import type { CheckContent, Endpoints, Locality, NodeRecord, ServiceContent, StringMap } from "../endpoints/index.ts";
import { type AgentTokens, noAgentTokens } from "./agent-tokens.ts";
import { type CatalogUnit, isInSync, sameMap, type UnitChanges, unitChanges } from "./catalog-diff.ts";
import type { RegistrationTable } from "./registration-table.ts";
import { createRegistrationTokens } from "./registration-tokens.ts";
import { nodeUnit, type OwnRegistrations, wantedUnit } from "./wanted-unit.ts";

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

/** A unit as the catalog has it, as far as this agent knows. */
export interface PresentUnit {
	service?: ServiceContent;
	readonly checks: Map<string, CheckContent>;
}

export interface CatalogWriterOptions {
	readonly identity: NodeIdentity;
	/** Undefined if the leader maintains the service `consul` and the check `serfHealth` of this node from gossip. */
	readonly own: OwnRegistrations | undefined;
	readonly table: RegistrationTable;
	readonly endpoints: Endpoints;
	/** The tokens for the node, and for registrations without one (default: the agent has none). */
	readonly tokens?: AgentTokens;
	/** Returns true if a new output of the check may wait. */
	readonly mayOutputWait: (checkId: string) => boolean;
}

/** Writes units to the catalog. */
export interface CatalogWriter {
	/**
	 * Makes the catalog's unit equal to this agent's. With `checkIds`, writes only these checks. Updates `present` after each step, so that a
	 * retry after a failure starts from what was really written.
	 */
	write(unit: string, present: PresentUnit, checkIds?: ReadonlySet<string>): Promise<void>;
	/** Returns true if `write` would change something in the catalog. */
	differs(unit: string, present: PresentUnit): boolean;
	/** Decides whether the node must be written. `record` is the catalog's, or undefined if it has none. */
	sawNode(record: NodeRecord | undefined): void;
}

/** Limits the number of concurrent writes; more of them wait. The log stores concurrent writes with one fsync. */
const writesInFlightMax = 128;

export function createCatalogWriter(options: CatalogWriterOptions): CatalogWriter {
	const { identity, own, table, endpoints, mayOutputWait } = options;
	const tokens = createRegistrationTokens(table, options.tokens ?? noAgentTokens);
	/** Whether the node's record in the catalog is up to date. */
	let nodeInSync = false;
	/** Whether the catalog refused the node's record since the last comparison. */
	let isNodeRefused = false;
	let nodeWrite: Promise<void> | undefined;
	let writesInFlight = 0;
	const writesWaiting: (() => void)[] = [];

	async function inTurn(write: () => Promise<void>): Promise<void> {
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
		const changes = unitChanges(
			wantedUnit(table, own, unit, checkIds),
			checkIds === undefined ? present : onlyChecks(present, checkIds),
			mayOutputWait,
		);
		const { register } = changes;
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
	 * Writes a service with its checks. Checks with another token are written separately, so that they do not get the rights of the service's
	 * token.
	 */
	async function writeRegistration(
		unit: string,
		present: PresentUnit,
		{ service, checks }: NonNullable<UnitChanges["register"]>,
	): Promise<void> {
		const token = tokens.ofUnit(unit);
		const byToken = new Map<string, CheckContent[]>([[token, []]]);
		for (const check of checks) {
			const others = byToken.get(tokens.ofCheck(check));
			if (others === undefined) byToken.set(tokens.ofCheck(check), [check]);
			else others.push(check);
		}
		for (const [tokenOfChecks, group] of byToken) {
			const isWritten = service === undefined || service === present.service;
			// The catalog refuses checks of a service that it does not have, so the service is written with the first group.
			if (tokenOfChecks === token && group.length === 0 && isWritten && byToken.size > 1) continue;
			await register(
				service !== undefined && tokenOfChecks === token ? { service, checks: group } : { checks: group },
				{
					token: tokenOfChecks,
				},
			);
			if (service !== undefined && tokenOfChecks === token) present.service = service;
			for (const check of group) present.checks.set(check.checkId, check);
		}
		tokens.remember(unit, checks);
	}

	/**
	 * Writes a registration. Only the agent's own token needs the permission to change the node, so the node is written first if another token
	 * is used.
	 */
	async function register(
		registration: { readonly service?: ServiceContent; readonly checks: readonly CheckContent[] },
		{ token }: { readonly token: string },
	): Promise<void> {
		const isOwn = token === tokens.ofUnit(nodeUnit);
		if (!isOwn && !nodeInSync && !isNodeRefused) await writeNode().catch(ignoreRefusal);
		await endpoints.catalog.register(
			{ ...identity, skipNodeUpdate: !isOwn, ...registration },
			{ datacenter: "", token },
		);
		if (isOwn) nodeInSync = true;
	}

	function writeNode(): Promise<void> {
		nodeWrite ??= endpoints.catalog
			.register({ ...identity, skipNodeUpdate: false, checks: [] }, { datacenter: "", token: tokens.ofUnit(nodeUnit) })
			.then(() => {
				nodeInSync = true;
			})
			.finally(() => {
				nodeWrite = undefined;
			});
		return nodeWrite;
	}

	/** The write of the node's unit reports the refusal. The registration may still be accepted, because the catalog may have the node. */
	function ignoreRefusal(error: unknown): void {
		if (!isRefused(error)) throw error;
		isNodeRefused = true;
	}

	/** Removes a registration. If its token was deleted or has lost its rights, the agent's own token is used. */
	async function deregister(
		what: { readonly serviceId: string } | { readonly checkId: string },
		token: string,
	): Promise<void> {
		const deregistration = { node: identity.node, ...what };
		const own = tokens.ofUnit(nodeUnit);
		try {
			await endpoints.catalog.deregister(deregistration, { datacenter: "", token });
		} catch (error) {
			if (token === own || !isRefused(error)) throw error;
			await endpoints.catalog.deregister(deregistration, { datacenter: "", token: own });
		}
	}

	return {
		write: (unit, present, checkIds) => inTurn(() => writeChanges(unit, present, checkIds)),
		differs: (unit, present) =>
			(unit === nodeUnit && !nodeInSync) ||
			!isInSync(unitChanges(wantedUnit(table, own, unit), present, mayOutputWait)),
		sawNode(record) {
			nodeInSync = record !== undefined && isSameNode(identity, record);
			isNodeRefused = false;
		},
	};
}

/** Returns whether the token lacks a permission or does not exist. */
function isRefused(error: unknown): boolean {
	return ["PERMISSION_DENIED", "ACL_NOT_FOUND"].includes(errorCode(error) ?? "");
}

/** Returns the unit with only these of its checks. */
function onlyChecks(unit: PresentUnit, checkIds: Iterable<string>): CatalogUnit {
	const checks = new Map<string, CheckContent>();
	for (const id of checkIds) {
		const check = unit.checks.get(id);
		if (check !== undefined) checks.set(id, check);
	}
	return { ...unit, checks };
}

function isSameNode(wanted: NodeIdentity, present: NodeRecord): boolean {
	return (
		wanted.id === present.id &&
		wanted.address === present.address &&
		sameMap(wanted.taggedAddresses, present.taggedAddresses ?? {}) &&
		sameMap(wanted.meta, present.meta ?? {}) &&
		wanted.locality?.region === present.locality?.region &&
		wanted.locality?.zone === present.locality?.zone
	);
}
