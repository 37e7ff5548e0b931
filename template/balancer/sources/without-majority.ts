import { isClientError } from "../../../client/index.ts";
import type { AgentCheck } from "../../../lib/api/index.ts";
import {
	type ContainerService,
	isContainerOf,
	projectKey,
	unconfirmedPrefix,
} from "../../../lib/catalog/container-instances.ts";
import { groupBy } from "../../../lib/collections/group-by.ts";
import type { Activity } from "../../../lib/env/index.ts";
import { worstStatus } from "../../dependencies/index.ts";
import type { RouteInstance } from "../routes/instance.ts";
import type { Following } from "./following.ts";
import type { LocalView } from "./local-containers.ts";

const poll = { activeMs: 1_000, idleMs: 2_000 };
const timeoutMs = 2_000;
/** A cluster that has a leader again needs some time until its catalog has this machine's changes. */
const catchUpMs = 60_000;

type Checks = readonly Pick<AgentCheck, "CheckID" | "ServiceID" | "Name" | "Status">[];

/** Finds out whether the catalog can be written, and reads the results of this machine's checks while it cannot. */
export class Majority {
	isLost = false;
	/** Undefined while the catalog is to be used as it is. */
	checks: Checks | undefined;

	/** Resolves after the signal has been aborted. `isBehind` returns whether the catalog lacks containers of this machine. */
	async run(
		{ client, clock, activity, signal, onChange }: Omit<Following, "onError"> & { readonly activity: Activity },
		isBehind: () => boolean,
	): Promise<void> {
		const nextPoll = () => activity.pause(poll, signal, this.checks !== undefined);
		for (let lostAtMs = Number.NEGATIVE_INFINITY; !signal.aborted; await nextPoll()) {
			const before = JSON.stringify(this.checks);
			this.isLost = !(await client.status.leader({ timeoutMs }).catch(unknown));
			if (this.isLost) lostAtMs = clock.monotonicMs();
			const catchesUp = this.checks !== undefined && clock.monotonicMs() - lostAtMs < catchUpMs && isBehind();
			if (this.isLost || catchesUp) {
				const read = await client.agent.checks({ timeoutMs }).catch(unknown);
				this.checks = Object.values<Checks[number]>(read ?? this.checks ?? [])
					.filter(({ CheckID }) => !CheckID.startsWith(unconfirmedPrefix))
					.map(({ CheckID, ServiceID, Name, Status }) => ({ CheckID, ServiceID, Name, Status }));
			} else this.checks = undefined;
			if (JSON.stringify(this.checks) !== before) onChange();
		}
	}
}

/** The reads of the catalog report why the agent fails. */
function unknown(error: unknown): undefined {
	if (!isClientError(error)) throw error;
	return undefined;
}

/**
 * Replaces this machine's containers among the last known instances by those that Docker runs now. A container is admitted only if its service
 * had the same routes with the same options, so nothing is claimed and no protection changes. The others are `waiting`. Pure.
 */
export function withLocalContainers(known: readonly RouteInstance[], local: LocalView, checks: Checks) {
	const isLocal = ({ Node, ID, Meta }: RouteInstance) => Node === local.node && isContainerOf(Node, ID, Meta);
	const byRules = groupBy(known, rulesOf);
	const checksOf = groupBy(checks, ({ ServiceID }) => ServiceID);
	const admitted: RouteInstance[] = [];
	const waiting: RouteInstance[] = [];
	for (const service of local.services.values()) {
		const instance = instanceOf(service, local.node, checksOf.get(service.id) ?? []);
		const alike = byRules.get(rulesOf(instance)) ?? [];
		const own = alike.filter(isLocal);
		const previous = own.find(({ ID }) => ID === service.id) ?? own.find(({ ID }) => !local.services.has(ID));
		const { ModifyIndex, Weights } = previous ?? alike[0] ?? instance;
		// Until the agent answers, a check keeps its last result.
		const { Status, Failing } =
			service.hasCheck && !checksOf.has(service.id) && previous?.ID === service.id ? previous : instance;
		const { CreateIndex } = previous ?? instance;
		(alike.length > 0 ? admitted : waiting).push({ ...instance, CreateIndex, ModifyIndex, Weights, Status, Failing });
	}
	// A container without a successor keeps its route.
	const served = new Set(admitted.map(rulesOf));
	return { instances: [...known.filter((each) => !isLocal(each) || !served.has(rulesOf(each))), ...admitted], waiting };
}

function rulesOf({ Name, Meta, Tags }: RouteInstance): string {
	const labels = Object.entries(Meta).filter(([key]) => /^route/i.test(key) || key === projectKey);
	const tags = Tags.filter((tag) => tag.startsWith("urlprefix-"));
	return JSON.stringify([Name, labels.sort(([a], [b]) => (a < b ? -1 : 1)), tags]);
}

function instanceOf(service: ContainerService, Node: string, checks: Checks): RouteInstance {
	const { id: ID, name: Name, address: Address, port: Port, meta: Meta, tags: Tags = [], hasCheck } = service;
	const isUnchecked = hasCheck === true && checks.length === 0;
	return {
		...{ Node, ID, Name, Address, Port, Meta, Tags },
		Status: isUnchecked ? "critical" : worstStatus(checks),
		Failing: isUnchecked ? "First check" : (checks.find(({ Status }) => Status !== "passing")?.Name ?? ""),
		Weights: { Passing: 1, Warning: 1 },
		CreateIndex: Number.MAX_SAFE_INTEGER,
		ModifyIndex: 0,
	};
}
