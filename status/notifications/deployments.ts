import type { ClusterStatus } from "../../protocol/api/index.ts";
import {
	deploymentKeysMax,
	deploymentPrefix,
	parseDeploymentKey,
	parseResult,
} from "../../protocol/catalog/deployments.ts";
import { hasLeader } from "../conclusions.ts";
import type { Change } from "./message.ts";
import { buildChange } from "./rules.ts";

/** Lists the KV entries under a prefix. */
type KeysReader = (prefix: string, signal: AbortSignal) => Promise<{ readonly value: readonly KeyEntry[] }>;

interface KeyEntry {
	readonly key: string;
	readonly value: Uint8Array;
	readonly modifyIndex: number;
}

/**
 * Finds deployments that failed or were rolled back. They are one-time events and not ongoing problems, so the
 * cluster's status does not list them, and they are read from the KV store instead.
 */
export class FailedDeployments {
	readonly #readKeys: KeysReader;
	readonly #startedMs: number;
	/** The modify index of each deployment key at the last read. Undefined before the first read. */
	#seen: ReadonlyMap<string, number> | undefined;

	constructor(readKeys: KeysReader, startedMs: number) {
		this.#readKeys = readKeys;
		this.#startedMs = startedMs;
	}

	/** Returns the deployments that have failed since the last call or, on the first call, since the agent started. */
	async readNew(status: ClusterStatus, signal: AbortSignal): Promise<readonly Change[]> {
		if (!hasLeader(status)) return [];

		const records = (await this.#readKeys(deploymentPrefix, signal)).value.slice(0, deploymentKeysMax);
		const seen = this.#seen;
		this.#seen = new Map(records.map(({ key, modifyIndex }) => [key, modifyIndex]));

		return records.flatMap(({ key, value, modifyIndex }) => {
			const project = parseDeploymentKey(key, "result");
			if (project === undefined || seen?.get(key) === modifyIndex) return [];

			const result = parseResult(Buffer.from(value).toString());
			if (result === undefined || result.Outcome === "deployed") return [];
			if (seen === undefined && Date.parse(result.Time) < this.#startedMs) return [];

			return buildChange("occurred", {
				Code: "deploy-failed",
				Severity: result.Outcome === "rolled-back" ? "warning" : "failure",
				Subject: { Kind: "cluster", Name: project },
				Since: result.Time,
				Text: `deployment of ${project}: ${result.Text}`,
				Advice: "read the output of disco deploy, fix the cause, and deploy again",
			});
		});
	}
}
