import { isDeepStrictEqual } from "node:util";
import { kvText, type WatchQuery } from "../../client/index.ts";
import type { KvPair } from "../../protocol/api/index.ts";
import { containerKey } from "../../protocol/catalog/container-instances.ts";
import {
	deploymentKeysMax,
	deploymentPrefix,
	type Gates,
	parseDeploymentKey,
	parseProgress,
	withoutHolds,
} from "../../protocol/catalog/deployments.ts";
import { GateIndex } from "../routes/deployment-gates.ts";
import type { RouteInstance } from "../routes/instance.ts";
import { type FollowContext, followQuery } from "./following.ts";

/**
 * The pause between reads during a burst of changes. It is short, because it delays the rollback from a bad version.
 */
const burstPauseMs = 10;

export type ProjectGates = readonly (readonly [project: string, gates: Gates])[];

/** Follows the gates: the KV records in which `disco deploy` specifies which containers may get requests. */
export class DeploymentGates {
	/** False until the agent has responded. */
	isRead = false;
	#projects: ProjectGates = [];
	#index = new GateIndex([]);

	/** Resolves after the signal has been aborted. */
	async run(context: FollowContext): Promise<void> {
		const read = (query: WatchQuery) => context.client.kv.list(deploymentPrefix, query);

		for await (const pairs of followQuery(context, deploymentPrefix, read, burstPauseMs)) {
			const projects = pairs.slice(0, deploymentKeysMax).flatMap(parseGatesFromLock);
			if (this.isRead && isDeepStrictEqual(projects, this.#projects)) continue;

			this.isRead = true;
			this.projects = projects;
			context.onChange();
		}
	}

	get projects(): ProjectGates {
		return this.#projects;
	}

	set projects(projects: ProjectGates) {
		this.#projects = projects;
		this.#index = new GateIndex(projects);
	}

	get index(): GateIndex {
		return this.#index;
	}

	/** Returns the instance with its role in a deployment, or unchanged if it has none. */
	apply(instance: RouteInstance): RouteInstance {
		if (this.#projects.length === 0) return instance;

		const { Node, ID, Meta, OnceStarted } = instance;
		// Without the container marker, take the name from a registrator-style ID, `HOST:CONTAINER:PORT`.
		const container = Meta[containerKey]?.split(":").at(-1) ?? ID.split(":")[1] ?? "";
		const Gate = this.#index.gate(container, Node);
		const gated = Gate === undefined ? instance : { ...instance, Gate };

		// Once `disco deploy` has seen the health command pass, Docker's `starting` status is ignored.
		return this.#index.isHealthy(container, Node) ? { ...gated, ...OnceStarted, HasStarted: true } : gated;
	}
}

/** Returns the gates that are stored in a project's deployment lock, or an empty list for any other key. */
function parseGatesFromLock(pair: KvPair): ProjectGates {
	const project = parseDeploymentKey(pair.Key, "lock");
	const gates = project === undefined ? undefined : parseProgress(kvText(pair))?.Gates;
	if (project === undefined || gates === undefined) return [];

	return [[project, pair.Session ? gates : withoutHolds(gates)]];
}
