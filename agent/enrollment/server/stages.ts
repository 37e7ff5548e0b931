import type { Clock } from "../../../lib/env/index.ts";
import { DiscoError } from "../../../lib/errors.ts";
import type { Logger } from "../../../lib/log/index.ts";
import { type ClusterStage, clusterStages } from "../../../protocol/api/index.ts";
import {
	type EnrollmentEndpoints,
	type Leadership,
	requireDataFormat,
	type Server,
	type ServerPool,
	type StagedAgent,
	type StageReport,
	type WriteOptions,
} from "../../endpoints/index.ts";
import type { AdmissionRecord, EnrollmentRecord } from "../../state/index.ts";
import { caId } from "../identity/index.ts";
import type { Follower, Followers } from "./follow.ts";

/** An agent in the gossip pool. */
export interface PoolAgent {
	readonly nodeId: string;
	readonly node: string;
	readonly address: string;
	readonly isServer: boolean;
	/** False for Consul agents, which report nothing about themselves. */
	readonly isDisco: boolean;
	readonly isAlive: boolean;
}

/** What the leader knows about an agent, in addition to its entry in the pool. */
export interface AgentFacts {
	readonly admission: Pick<AdmissionRecord, "isRemoved"> | undefined;
	readonly follower: Follower | undefined;
	/** Whether the agent has the gossip encryption key. */
	readonly hasKey: boolean;
	/** Whether the agent is connected to a server without TLS. */
	readonly isPlain: boolean;
}

/** Maximum number of agents that an error lists. */
const namesMax = 10;
/**
 * Minimum duration of the `counted` stage, in which ACL denials are only counted. It has to be long enough to see a
 * request from every client, and a blocking query may be repeated only every 5 minutes and 20 seconds.
 */
const countedMsMin = 6 * 60_000;

interface ClusterState {
	readonly settings: {
		readonly agents: () => readonly PoolAgent[];
		readonly agentsWithoutGossipKey: () => Promise<ReadonlySet<string>>;
	};
	readonly record: EnrollmentRecord;
}

/**
 * Returns the endpoints that turn an open cluster (one without encryption or ACLs) into a secure one. The cluster
 * passes through the stages in `clusterStages` one at a time, and advances only when all agents are ready.
 */
export function stageEndpoints(
	server: Server,
	{
		loadCluster,
		followers,
		pool,
		leadership,
		clock,
		logger,
	}: {
		readonly loadCluster: (options: WriteOptions) => Promise<ClusterState>;
		readonly followers: Pick<Followers, "all">;
		readonly pool: ServerPool | undefined;
		readonly leadership: Leadership | undefined;
		readonly clock: Clock;
		readonly logger: Logger;
	},
): Pick<EnrollmentEndpoints, "stage" | "changeStage"> {
	/**
	 * When the current stage began. It is reset when the leader changes, because the counted denials are kept only in the
	 * leader's memory.
	 */
	let stageSinceMs = clock.monotonicMs();
	leadership?.observe(() => {
		stageSinceMs = clock.monotonicMs();
	});

	async function report({ settings, record }: ClusterState): Promise<StageReport> {
		const stage = requireStage(record);
		const { enrollment } = server.store;
		const reports = followers.all();
		const plaintextAddresses = new Set([...reports.values()].flatMap(({ report: { plainPeers = [] } }) => plainPeers));

		// Finding the agents without the gossip key queries every member of the pool, so do it only in the `joined` stage,
		// which is the last one before gossip is encrypted.
		const withoutKey = stage === "joined" ? await settings.agentsWithoutGossipKey() : new Set<string>();

		const agents = settings.agents().map((agent) => {
			const facts: AgentFacts = {
				admission: enrollment.admission(agent.nodeId),
				follower: reports.get(agent.nodeId),
				hasKey: !withoutKey.has(agent.node),
				isPlain: plaintextAddresses.has(agent.address),
			};
			return { node: agent.node, isMoving: false, ...assessReadiness(stage, agent, facts) };
		});

		return {
			stage,
			authorityIds: record.authorities.map(caId),
			agents: agents.toSorted((a, b) => (a.node < b.node ? -1 : 1)),
		};
	}

	return {
		stage: async (options) => report(await loadCluster(options)),

		async changeStage({ direction, isForced }, options) {
			const cluster = await loadCluster(options);
			const { record } = cluster;
			const before = await report(cluster);

			const stage = clusterStages[clusterStages.indexOf(before.stage) + (direction === "next" ? 1 : -1)];
			if (stage === undefined)
				throw stageRefusedError(
					direction === "next"
						? "the cluster is already secure: this is the last stage"
						: "this is the first stage: nothing is required from any agent yet",
				);

			const unready = before.agents.filter(({ lacks }) => lacks !== "");
			// Returning to the previous stage needs no ready agents, with one exception: agents may leave the `used` stage,
			// and so stop using TLS, only once all servers accept plaintext traffic again.
			const needsReadyAgents = direction === "next" || before.stage === "used";
			if (needsReadyAgents && !isForced && unready.length > 0) throw stageRefusedError(notReadyMessage(unready, stage));
			if (stage === "enforced" && !isForced) requireCountedLongEnough(clock.monotonicMs() - stageSinceMs);
			requireDataFormat(pool, 4, "securing an open cluster");

			const { createIndex: _, modifyIndex: index, ...content } = record;
			const change = { kind: "set", content: { ...content, stage }, index } as const;
			if (!(await server.write(options, { kind: "enrollment", change })))
				throw new DiscoError("STAGE_REFUSED", "the cluster was changed concurrently; try again", {
					retryable: true,
				});

			stageSinceMs = clock.monotonicMs();
			logger.info("the cluster entered a new stage", { stage });
			return report({ ...cluster, record: server.store.enrollment.get().value ?? record });
		},
	};
}

/** Fails if the `counted` stage has not lasted long enough to show which requests would be denied. */
function requireCountedLongEnough(countedMs: number): void {
	if (countedMs >= countedMsMin) return;
	const [counted, left] = [Math.floor(countedMs / 1000), Math.ceil((countedMsMin - countedMs) / 1000)];
	throw stageRefusedError(
		`access control has counted requests for only ${counted} s, but a client that uses blocking queries may send a request only every 6 minutes. Try again in ${left} s, or begin the last stage now with -force`,
	);
}

function requireStage({ stage }: EnrollmentRecord): ClusterStage {
	if (stage !== undefined) return stage;
	throw new DiscoError(
		"STAGE_NONE",
		"this cluster was secure from the start; run disco cluster status to list its agents",
	);
}

type Readiness = Pick<StagedAgent, "lacks"> & Partial<StagedAgent>;

/**
 * Returns whether an agent is ready for the stage after `stage`. `lacks` gives the reason why it is not, or is empty if
 * it is ready. `isMoving` is set if the agent will become ready without an operator's help.
 */
export function assessReadiness(
	stage: ClusterStage,
	{ isServer, isDisco, isAlive }: PoolAgent,
	{ admission, follower, hasKey, isPlain }: AgentFacts,
): Readiness {
	// Only servers have to join in the first stage. They go first because every server must be able to admit agents.
	if (stage === "offered" && !isServer) return { lacks: "" };

	if (!isAlive) return { lacks: "it is not reachable; start it, or remove it with disco force-leave" };
	if (!isDisco) return { lacks: consulAgentProblem(stage, { hasKey, isPlain }) };

	if (admission === undefined || admission.isRemoved) {
		const kind = isServer ? "server" : "client";
		return {
			lacks: `it has not joined; run disco cluster token create ${kind}, then run the printed command on that machine`,
		};
	}

	if (follower?.isReachable !== true) return { lacks: "it has not reported to the leader yet", isMoving: true };
	const { stage: agentStage = "none" } = follower.report;
	if (agentStage !== stage) return { lacks: `it is still in stage "${agentStage}"`, isMoving: true };
	return hasKey ? { lacks: "" } : { lacks: "it does not have the gossip key yet", isMoving: true };
}

/**
 * Returns why a Consul agent is not ready, or an empty string if it is. Consul agents do not report their state, so
 * this relies on what the gossip pool knows about their keys and what the servers know about their connections.
 */
function consulAgentProblem(stage: ClusterStage, { hasKey, isPlain }: Pick<AgentFacts, "hasKey" | "isPlain">): string {
	const advice =
		"it is a Consul agent; generate its configuration with disco cluster token create -consul, then restart the agent";
	if (stage === "joined" && !hasKey) return `it does not have the gossip key: ${advice}`;
	return stage === "used" && isPlain ? `it connects without TLS: ${advice}` : "";
}

function notReadyMessage(agents: StageReport["agents"], stage: ClusterStage): string {
	const lines = agents.slice(0, namesMax).map(({ node, lacks }) => `\n  ${node}: ${lacks}`);
	const more = agents.length > namesMax ? `\n  and ${agents.length - namesMax} more` : "";
	return `some agents are not ready for stage "${stage}":${lines.join("")}${more}`;
}

function stageRefusedError(reason: string): DiscoError {
	return new DiscoError("STAGE_REFUSED", reason);
}
