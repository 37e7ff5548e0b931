import type { Client } from "../../client/index.ts";
import type { ClusterStatus } from "../../protocol/api/index.ts";
import { describeFailedQuery, fetchStatus } from "../client/fetch-status.ts";
import { compareProblems } from "../finding.ts";
import { type Finding, listFindings } from "../text/finding.ts";
import { type DoctorOptions, type LocalFacts, readLocalFacts } from "./local-facts.ts";
import { findLocalProblems } from "./local-rules.ts";

interface Diagnosis {
	readonly findings: readonly Finding[];
	/** The things that cannot be checked from this machine or with this token. They are not failures. */
	readonly unchecked: readonly string[];
}

/** Takes the agent's status, and adds the checks that only `disco doctor` runs. */
export async function diagnose(client: Client, options: DoctorOptions): Promise<Diagnosis> {
	const status = await fetchStatus(client);
	if (status.Overview === undefined) return { findings: listFindings(status), unchecked: status.Unchecked };

	try {
		return addLocalChecks(status, await readLocalFacts(client, status.Overview.Leader, options), options.nowMs());
	} catch (error) {
		const { Problems } = await describeFailedQuery(client, error);
		return { findings: listFindings({ Problems: [...Problems, ...status.Problems] }), unchecked: status.Unchecked };
	}
}

export function addLocalChecks(status: ClusterStatus, facts: LocalFacts, nowMs: number): Diagnosis {
	const Problems = [...status.Problems, ...findLocalProblems(facts, nowMs)].sort(compareProblems);
	return { findings: listFindings({ Problems }), unchecked: [...status.Unchecked, ...facts.unchecked] };
}
