import { inSlices } from "../../lib/async/in-slices.ts";
import { flatMapInSteps } from "../../lib/async/steps.ts";
import type { Clock } from "../../lib/env/index.ts";
import type {
	CheckContent,
	Endpoints,
	NodeContent,
	ReadOptions,
	Registration,
	ServiceContent,
} from "../endpoints/index.ts";
import { maintenanceTag, serfHealth, serverService, staleAddressesTag } from "../gossip/pool/index.ts";
import { type AgentMemberRecord, nodeMaintenanceCheck } from "../local/index.ts";

const readOptions: ReadOptions = { datacenter: "", token: "", consistency: "stale", minIndex: 0, maxWaitMs: 0 };

const writeOptions = { datacenter: "", token: "" };

/** The check output that Consul writes for a failed member. */
const failedOutput = "Agent not live or unreachable";

/** Updates the catalog with the health of the gossip pool's members. Only the leader uses it. */
export interface CatalogMembers {
	/** Writes a member's state to the catalog if the catalog is out of date. Fails if the write fails. */
	reconcile(member: AgentMemberRecord): Promise<void>;
	/**
	 * Deregisters every node that has the gossip health check but is no longer in the pool. A failed server that is still
	 * a cluster member (`isRetainedServer`) is marked as failed instead.
	 */
	removeNonMembers(members: readonly AgentMemberRecord[]): Promise<void>;
	/**
	 * Deregisters the nodes of agents that were removed from the cluster, such as servers from before a restore, unless
	 * they are still in the pool.
	 */
	removeExpelled(members: readonly AgentMemberRecord[]): Promise<void>;
}

export function createCatalogMembers(parts: {
	/** The endpoints of this server, which reads its own state and writes as the leader. */
	readonly endpoints: Pick<Endpoints, "catalog" | "health">;
	readonly datacenter: string;
	readonly selfName: string;
	/** Returns whether a live member of the pool has this node ID. */
	readonly isAlive: (id: string) => boolean;
	/** Returns whether a node is a server that remains a cluster member even though gossip has forgotten it. */
	readonly isRetainedServer: (node: string) => boolean;
	/** Returns the IDs and names of the agents whose certificates the cluster rejects. */
	readonly listRemovedAgents: () => readonly { readonly nodeId: string; readonly node: string }[];
	readonly clock: Clock;
}): CatalogMembers {
	const { endpoints, datacenter, selfName, isAlive, isRetainedServer, listRemovedAgents, clock } = parts;

	/**
	 * Marks a node as failed. This is needed, for example, when an agent's data directory was deleted and the name now
	 * belongs to a new ID: the catalog rejects the new agent as long as it believes that the previous one is alive.
	 */
	async function markFailed({ node, id, address, taggedAddresses, meta }: NodeContent): Promise<void> {
		const check = { ...serfHealth, status: "critical", output: failedOutput } as const;
		const unchanged = { node, id, address, datacenter, taggedAddresses, meta, skipNodeUpdate: true };
		await endpoints.catalog.register({ ...unchanged, checks: [check] }, writeOptions);
	}

	/** Writes a member's gossip health check and, for a server, its `consul` service, unless both are up to date. */
	async function setHealth(member: AgentMemberRecord, check: CheckContent): Promise<void> {
		const { name, address, tags } = member;
		const [{ value: existing }, { value: checks }] = await Promise.all([
			endpoints.catalog.node(name, readOptions),
			endpoints.health.node(name, readOptions),
		]);

		const isServer = tags["role"] === "consul" && tags["port"] !== undefined;
		const service = isServer ? serverService(tags) : undefined;
		const existingCheck = checks.find(({ checkId }) => checkId === check.checkId);
		const hasService =
			service === undefined || existing?.services.some((each) => isSameService(each, service)) === true;
		const isUpToDate = existing?.node.address === address && existingCheck?.status === check.status && hasService;

		// A live agent with a different ID has taken over the node's name if the previous agent is gone.
		const id = tags["id"] ?? "";
		const previousId = existing?.node.id.toLowerCase() ?? "";
		const isReplaced = isDifferentNodeId(id, previousId) && check.status === "passing";
		if (isReplaced && existing !== undefined && !isAlive(previousId)) await markFailed(existing.node);
		else if (isUpToDate) return;

		// Ignore failures of nodes that are not in the catalog.
		if (existing === undefined && check.status !== "passing") return;

		// The agent's own write can take minutes to follow. It adds the reason.
		const maintenance = nodeMaintenanceCheck();
		const isReturning = check.status === "passing" && existingCheck?.status !== "passing";
		const lacksMaintenance = maintenanceTag in tags && !checks.some(({ checkId }) => checkId === maintenance.checkId);

		const registration: Registration = {
			node: name,
			id,
			address,
			datacenter,
			taggedAddresses: existing?.node.taggedAddresses ?? null,
			meta: existing?.node.meta ?? null,
			...(existing?.node.locality === undefined ? {} : { locality: existing.node.locality }),
			// The agent registers more details about its node than gossip knows, so overwrite the node only if its address or
			// ID has changed.
			skipNodeUpdate: existing === undefined || (existing.node.address === address && !isReplaced),
			...(service === undefined ? {} : { service }),
			checks: isReturning && lacksMaintenance ? [maintenance, check] : [check],
		};
		await endpoints.catalog.register(registration, writeOptions);
	}

	return {
		async reconcile(member) {
			if (!isAgent(member, datacenter)) return;
			// An agent sets `staleAddressesTag` until it has corrected its service addresses. Its node must stay critical
			// until then, because the old addresses may now belong to other containers.
			if (member.status === "alive")
				return staleAddressesTag in member.tags ? undefined : setHealth(member, serfHealth);

			if (member.status === "failed")
				return setHealth(member, { ...serfHealth, status: "critical", output: failedOutput });

			if (member.status !== "left" || member.name === selfName) return;
			const { value } = await endpoints.catalog.node(member.name, readOptions);
			if (value !== undefined) await endpoints.catalog.deregister({ node: member.name }, writeOptions);
		},

		async removeNonMembers(members) {
			const memberNames = new Set(members.map(({ name }) => name.toLowerCase()));
			const { value: checks } = await endpoints.health.state("any", readOptions);
			const orphanedChecks = flatMapInSteps(checks, (check) =>
				check.checkId === serfHealth.checkId && !memberNames.has(check.node.toLowerCase()) ? [check] : [],
			);

			for (const { node, status } of await inSlices(orphanedChecks, clock)) {
				if (!isRetainedServer(node)) {
					await endpoints.catalog.deregister({ node }, writeOptions);
				} else if (status !== "critical") {
					const { value: existing } = await endpoints.catalog.node(node, readOptions);
					if (existing !== undefined) await markFailed(existing.node);
				}
			}
		},

		async removeExpelled(members) {
			const memberNames = new Set(members.map(({ name }) => name));
			for (const { nodeId, node } of listRemovedAgents().filter((each) => !memberNames.has(each.node))) {
				const { value: existing } = await endpoints.catalog.node(node, readOptions);
				if (existing?.node.id === nodeId) await endpoints.catalog.deregister({ node }, writeOptions);
			}
		},
	};
}

/**
 * Returns whether a member is an agent of this datacenter. Other programs may be in the pool, but do not belong in the
 * catalog.
 */
function isAgent({ tags }: AgentMemberRecord, datacenter: string): boolean {
	return (tags["role"] === "consul" || tags["role"] === "node") && tags["dc"] === datacenter;
}

/** Returns whether both IDs are known and differ. `previousId` must be in lower case. */
function isDifferentNodeId(id: string, previousId: string): boolean {
	return id !== "" && previousId !== "" && previousId !== id.toLowerCase();
}

function isSameService(a: ServiceContent, b: ServiceContent): boolean {
	return (
		a.id === b.id && a.port === b.port && a.address === b.address && JSON.stringify(a.meta) === JSON.stringify(b.meta)
	);
}
