import { connectAttemptMs } from "../../lib/start/connect-attempts.ts";
import type { TlsFiles } from "../../lib/tls/index.ts";
import type { CheckStatus } from "../../protocol/api/index.ts";
import type { ProbePlan } from "../util/probe-plan.ts";

export { type DockerPlan, outputSizeBytesDefault, type ProbePlan, type TlsPlan } from "../util/probe-plan.ts";

/** The result of running a check once. */
export interface Outcome {
	readonly status: CheckStatus;
	readonly output: string;
}

/**
 * Runs a check once. It never rejects: errors become a critical outcome. If `signal` is aborted, the probe returns
 * promptly and the caller ignores its outcome.
 */
export type Probe = (plan: ProbePlan, signal: AbortSignal) => Promise<Outcome>;

/** A `Probe` that can use TLS, optionally with the agent's own certificate and CA. */
export type TlsProbe = (plan: ProbePlan, signal: AbortSignal, agentTls?: AgentTls) => Promise<Outcome>;

export type AgentTls = Pick<TlsFiles, "ca" | "cert" | "key">;

/** Default timeout of one attempt, for kinds of checks that have no default of their own. */
export const timeoutMsDefault = 10_000;

/**
 * Returns a socket option that limits the time spent on each address of a host, so that even a check with a short
 * timeout can try a second address.
 */
export function connectOptions({ timeoutMs }: Partial<Pick<ProbePlan, "timeoutMs">>) {
	return { autoSelectFamilyAttemptTimeout: Math.min(connectAttemptMs, Math.ceil((timeoutMs || timeoutMsDefault) / 2)) };
}
