import type { CheckStatus } from "../../lib/api/index.ts";
import { attemptMs } from "../../lib/start/connect-attempts.ts";
import type { TlsFiles } from "../../lib/tls/index.ts";
import type { ProbePlan } from "../util/probe-plan.ts";

export { type DockerPlan, outputSizeBytesDefault, type ProbePlan, type TlsPlan } from "../util/probe-plan.ts";

export interface Outcome {
	readonly status: CheckStatus;
	readonly output: string;
}

/** Runs a check once. Never rejects: errors become a critical outcome. Ends soon after `signal` is aborted; the outcome is then ignored. */
export type Probe = (plan: ProbePlan, signal: AbortSignal) => Promise<Outcome>;

/** A `Probe` that can use TLS, with the agent's own certificate and CA if they are given. */
export type TlsProbe = (plan: ProbePlan, signal: AbortSignal, own?: OwnTls) => Promise<Outcome>;

export type OwnTls = Pick<TlsFiles, "ca" | "cert" | "key">;

/** Default timeout of one attempt, for kinds of checks that have no default of their own. */
export const timeoutMsDefault = 10_000;

/** Returns the socket option that leaves a check with a short timeout enough time to try a host's second address. */
export function connectOptions({ timeoutMs }: Partial<Pick<ProbePlan, "timeoutMs">>) {
	return { autoSelectFamilyAttemptTimeout: Math.min(attemptMs, Math.ceil((timeoutMs || timeoutMsDefault) / 2)) };
}
