import { isClientError } from "../../client/index.ts";
import { groupBy } from "../../lib/collections/group-by.ts";
import { type Activity, untilNextTickMs } from "../../lib/env/index.ts";
import type { AgentCheck } from "../../protocol/api/index.ts";
import {
	type ContainerService,
	isOwnedContainer,
	projectKey,
	unconfirmedPrefix,
} from "../../protocol/catalog/container-instances.ts";
import { parseWeight } from "../../protocol/catalog/service-meta.ts";
import { type RouteInstance, summarizeChecks } from "../routes/instance.ts";
import type { FollowContext } from "./following.ts";
import type { LocalView } from "./local-containers.ts";

const pollMs = 1_000;
/** A lost quorum causes no event, so even an idle balancer asks for the leader this often. */
const leaderCheckMs = 2_000;
const timeoutMs = 2_000;
/** After the cluster has a leader again, the catalog gets this long to catch up with this machine's changes. */
const catchUpMs = 60_000;

type Checks = readonly Pick<AgentCheck, "CheckID" | "ServiceID" | "Name" | "Status">[];

/**
 * Detects whether the cluster has lost its quorum. The catalog cannot change without one, so during that time this
 * class reads this machine's check results directly from the local agent.
 */
export class QuorumMonitor {
	isLost = false;
	/** The local check results; undefined while the catalog can be used as it is. */
	checks: Checks | undefined;

	/**
	 * Resolves after the signal has been aborted. `isBehind` returns whether the catalog is missing containers of this
	 * machine.
	 */
	async run(
		{ client, clock, activity, signal, onChange }: Omit<FollowContext, "onError"> & { readonly activity: Activity },
		isBehind: () => boolean,
	): Promise<void> {
		const nextPoll = () =>
			activity.pause(pollMs, signal, {
				hasWork: this.checks !== undefined,
				dueInMs: untilNextTickMs(leaderCheckMs, clock),
			});

		for (let lostAtMs = Number.NEGATIVE_INFINITY; !signal.aborted; await nextPoll()) {
			const before = JSON.stringify(this.checks);
			const leader = await client.status.leader({ timeoutMs }).catch(ignoreClientError);
			this.isLost = !leader;
			if (this.isLost) lostAtMs = clock.monotonicMs();

			const isCatchingUp = this.checks !== undefined && clock.monotonicMs() - lostAtMs < catchUpMs && isBehind();
			if (this.isLost || isCatchingUp) {
				const response = await client.agent.checks({ timeoutMs }).catch(ignoreClientError);
				// If the agent does not respond, keep the previous results.
				this.checks = Object.values<Checks[number]>(response ?? this.checks ?? [])
					.filter(({ CheckID }) => !CheckID.startsWith(unconfirmedPrefix))
					.map(({ CheckID, ServiceID, Name, Status }) => ({ CheckID, ServiceID, Name, Status }));
			} else this.checks = undefined;

			if (JSON.stringify(this.checks) !== before) onChange();
		}
	}
}

/** Ignores a failed request, because the catalog reads already report why the agent is failing. */
function ignoreClientError(error: unknown): undefined {
	if (!isClientError(error)) throw error;
	return undefined;
}

/**
 * Replaces this machine's containers in the last known instances with the ones that Docker is running now. A container
 * is admitted only if its service already had the same routes with the same options, so that no new address is claimed
 * and no protection changes. The others are returned as `waiting`. This function is pure.
 */
export function withLocalContainers(known: readonly RouteInstance[], local: LocalView, checks: Checks) {
	const isLocal = ({ Node, ID, Meta }: RouteInstance) => Node === local.node && isOwnedContainer(Node, ID, Meta);
	const byRules = groupBy(known, routeRulesKey);
	const checksByService = groupBy(checks, ({ ServiceID }) => ServiceID);

	const admitted: RouteInstance[] = [];
	const waiting: RouteInstance[] = [];
	for (const service of local.services.values()) {
		const instance = containerToInstance(service, local.node, checksByService.get(service.id) ?? []);
		const withSameRules = byRules.get(routeRulesKey(instance)) ?? [];

		// The container inherits its predecessor's indexes, so that it keeps its rank among the instances.
		const predecessor = findPredecessor(service.id, withSameRules.filter(isLocal), local);
		const { CreateIndex } = predecessor ?? instance;
		const { ModifyIndex } = predecessor ?? withSameRules[0] ?? instance;
		// An operator may have changed the weight of a known container.
		const isKnown = predecessor?.ID === service.id && predecessor.Meta["weight"] === service.meta["weight"];
		const { Weights } = isKnown ? predecessor : instance;

		// Until the agent reports a result for its check, a known container keeps its last status.
		const awaitsCheckResult = service.hasCheck && !checksByService.has(service.id);
		const { Status, Failing } = awaitsCheckResult && predecessor?.ID === service.id ? predecessor : instance;

		const updatedInstance = { ...instance, CreateIndex, ModifyIndex, Weights, Status, Failing };
		const hasKnownRoutes = withSameRules.length > 0;
		if (hasKnownRoutes) admitted.push(updatedInstance);
		else waiting.push(updatedInstance);
	}

	// A known local instance is only dropped if an admitted container has the same routes. Otherwise it stays, so that
	// its route is kept.
	const admittedRules = new Set(admitted.map(routeRulesKey));
	const remaining = known.filter((instance) => !isLocal(instance) || !admittedRules.has(routeRulesKey(instance)));
	return { instances: [...remaining, ...admitted], waiting };
}

/** Returns the instance that a container continues: the one with the same ID, or else one whose container is gone. */
function findPredecessor(
	containerId: string,
	candidates: readonly RouteInstance[],
	local: LocalView,
): RouteInstance | undefined {
	return candidates.find(({ ID }) => ID === containerId) ?? candidates.find(({ ID }) => !local.services.has(ID));
}

/** Returns a string that is equal for instances of the same service with the same route labels. */
function routeRulesKey({ Name, Meta, Tags }: RouteInstance): string {
	const labels = Object.entries(Meta).filter(([key]) => /^route/i.test(key) || key === projectKey);
	const tags = Tags.filter((tag) => tag.startsWith("urlprefix-"));
	return JSON.stringify([Name, labels.sort(([a], [b]) => (a < b ? -1 : 1)), tags]);
}

function containerToInstance(service: ContainerService, Node: string, checks: Checks): RouteInstance {
	const { id: ID, name: Name, address: Address, port: Port, meta: Meta, tags: Tags = [], hasCheck } = service;
	const isUnchecked = hasCheck === true && checks.length === 0;
	const weight = parseWeight(Meta["weight"]) ?? 1;

	return {
		...{ Node, ID, Name, Address, Port, Meta, Tags },
		...(isUnchecked ? { Status: "critical", Failing: "" } : summarizeChecks(checks)),
		Weights: { Passing: weight, Warning: weight },
		// The container is not in the catalog yet, so it counts as the one that was registered last.
		CreateIndex: Number.MAX_SAFE_INTEGER,
		ModifyIndex: 0,
	};
}
