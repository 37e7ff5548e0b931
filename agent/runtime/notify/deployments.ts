import type { Verdict } from "../../../lib/api/index.ts";
import { deploymentKeysMax, deploymentPrefix, parseResult, projectOfKey } from "../../../lib/deployments.ts";
import type { Change } from "../../../lib/notify/message.ts";
import { anonymousToken } from "../../acl/index.ts";
import type { AgentContext } from "../agent-context.ts";
import type { OwnDatacenter } from "../own-datacenter.ts";
import { changeOf, hasLeader } from "./rules.ts";

/** Finds the deployments that were rolled back or have failed. They are events, so the status does not list them. */
export class FailedDeployments {
	readonly #context: AgentContext;
	readonly #datacenter: OwnDatacenter;
	readonly #startedMs: number;
	/** The index of each key at the last read. */
	#seen: ReadonlyMap<string, number> | undefined;

	constructor(context: AgentContext, datacenter: OwnDatacenter) {
		this.#context = context;
		this.#datacenter = datacenter;
		this.#startedMs = context.clock.nowMs();
	}

	/** Returns those since the last call, or since the agent's start. */
	async readNew(verdict: Verdict, signal: AbortSignal): Promise<readonly Change[]> {
		if (!hasLeader(verdict)) return [];
		const records = (await this.#readKeys(signal)).slice(0, deploymentKeysMax);
		const seen = this.#seen;
		this.#seen = new Map(records.map(({ key, modifyIndex }) => [key, modifyIndex]));

		return records.flatMap(({ key, value, modifyIndex }) => {
			const project = projectOfKey(key, "result");
			if (project === undefined || seen?.get(key) === modifyIndex) return [];

			const result = parseResult(Buffer.from(value).toString());
			if (result === undefined || result.Outcome === "deployed") return [];
			if (seen === undefined && Date.parse(result.Time) < this.#startedMs) return [];

			return changeOf("occurred", {
				Code: "deploy-failed",
				Severity: result.Outcome === "rolled-back" ? "warning" : "failure",
				Subject: { Kind: "cluster", Name: project },
				Since: result.Time,
				Text: `deployment of ${project}: ${result.Text}`,
				Advice: "read the output of disco deploy, fix the cause, and run it again",
			});
		});
	}

	/** A server reads its own state. A client needs a token that may read the keys. */
	async #readKeys(signal: AbortSignal) {
		const { server, endpoints, rights } = this.#datacenter;
		const { active, tokens } = this.#context;
		const ownToken = active.current().config.identity?.tokens.balancer || tokens.forAgent() || anonymousToken.secretId;
		const token = server === undefined && rights !== undefined ? ownToken : "";

		const options = { datacenter: "", token, consistency: "stale", minIndex: 0, maxWaitMs: 0, signal } as const;
		return (await (server?.unguarded() ?? endpoints).kv.list(deploymentPrefix, options)).value;
	}
}
