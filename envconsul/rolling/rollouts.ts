import { createHash } from "node:crypto";

// The record of failed restarts, which the processes with one restart lock share. After a failure, the rollout is
// halted until a process has become ready. A `version` identifies the sources' data (`responsesVersion`), and the
// record has only hashes of it.

/** The rollout of one version of the variables, with its number of failed restarts. */
export interface Rollout {
	readonly id: string;
	readonly failed: number;
	/**
	 * Set on the one rollout that halts all others. It has the keys, secrets and instances that had changed when the
	 * restarts began to fail, each with its state in this version.
	 */
	readonly suspects?: Readonly<Record<string, string>>;
}

/**
 * What a process that still serves may do with a version.
 *
 * - `open`: no failure stands in the way.
 * - `failed`: too many restarts have failed with this very version.
 * - `suspect`: the rollout is halted, and this version still has everything that may have caused the failure.
 * - `untried`: the rollout is halted, but this version may be the fix.
 */
export type Standing = "open" | "failed" | "suspect" | "untried";

/** Maximum number of versions whose failures are remembered. */
const rolloutsMax = 16;
/** Keeps the record far below the size limit of a value. */
const suspectsMax = 5_000;

const hash = (text: string, length: number) => createHash("sha256").update(text).digest("hex").slice(0, length);
const rolloutId = (version: string) => hash(version, 32);

/** Returns the state of each key, secret and instance in a version. Each part of a version ends with its state. */
function listStates(version: string): ReadonlyMap<string, string> {
	const entries = version.split("\n\n").flatMap((block) => {
		const [source, ...parts] = block.split("\n");
		return parts.map((part) => [hash(`${source}\n${part.replace(/\S*$/, "")}`, 12), hash(part, 12)] as const);
	});
	return new Map(entries);
}

export function judgeVersion(rollouts: readonly Rollout[], version: string, abortAfter: number): Standing {
	if (countFailures(rollouts, version) >= abortAfter) return "failed";

	const suspects = rollouts.find((each) => each.suspects)?.suspects;
	if (suspects === undefined) return "open";

	const states = listStates(version);
	const entries = Object.entries(suspects);
	const isUnchanged = entries.length > 0 && entries.every(([name, state]) => (states.get(name) ?? "") === state);
	return isUnchanged ? "suspect" : "untried";
}

export function countFailures(rollouts: readonly Rollout[], version: string): number {
	const id = rolloutId(version);
	return rollouts.find((each) => each.id === id)?.failed ?? 0;
}

/** Adds a failure. `served` is the version with which the process had served until then, if it had. */
export function withFailure(
	rollouts: readonly Rollout[],
	{
		version,
		served,
		abortAfter,
	}: { readonly version: string; readonly served?: string | undefined; readonly abortAfter: number },
): readonly Rollout[] {
	const id = rolloutId(version);
	const failed = countFailures(rollouts, version) + 1;
	const earlier = rollouts.find((each) => each.suspects)?.suspects;
	const others = rollouts.filter((each) => each.id !== id).map(({ suspects: _, ...rollout }) => rollout);
	if (earlier === undefined && failed < abortAfter) return [...others, { id, failed }].slice(-rolloutsMax);

	const states = listStates(version);
	const before = served === undefined ? states : listStates(served);
	const changed = [...states.keys(), ...before.keys()].filter((name) => states.get(name) !== before.get(name));
	const names = [...new Set([...Object.keys(earlier ?? {}), ...changed])].slice(0, suspectsMax);
	const suspects = Object.fromEntries(names.map((name) => [name, states.get(name) ?? ""]));
	return [...others, { id, failed, suspects }].slice(-rolloutsMax);
}

/** Ends the halt, and forgets the failures of a version with which a process has become ready. */
export function withSuccess(rollouts: readonly Rollout[], version: string): readonly Rollout[] {
	const id = rolloutId(version);
	return rollouts.filter((each) => each.id !== id).map(({ suspects: _, ...rollout }) => rollout);
}

/** Decodes the stored list. An invalid value counts as empty, so that a corrupt key does not prevent restarts. */
export function parseRollouts(base64: string | null | undefined): readonly Rollout[] {
	try {
		const rollouts = JSON.parse(Buffer.from(base64 ?? "", "base64").toString("utf8")) as unknown;
		if (!Array.isArray(rollouts)) return [];
		return rollouts.filter(
			(rollout): rollout is Rollout => typeof rollout?.id === "string" && typeof rollout?.failed === "number",
		);
	} catch {
		return [];
	}
}
