import { type Clock, pause } from "../../../lib/env/index.ts";
import { DiscoError, errorMessage } from "../../../lib/errors.ts";
import type { Replacement } from "./container-options.ts";
import type { Container, ContainerOptions, EdgeEngine, HandoverState } from "./engine.ts";

export interface Dependencies {
	readonly engine: Pick<EdgeEngine, "inspect" | "create" | "start" | "rename" | "remove" | "readState" | "readLog">;
	/** How long a container that has served may finish its requests and connections. */
	readonly drainMs: number;
	readonly clock: Clock;
	readonly print: (line: string) => void;
}

/** This exceeds the time after which a new container gives up by itself. */
const takeoverMs = 150_000;
/** How long a container that has the ports may need to pass its health check. */
const healthyMs = 20_000;
/** Each poll starts two `docker` processes, which compete with the new container on a small machine. */
const pollMs = 1_000;

/** What became of a new container. */
interface Attempt {
	/** Undefined if the container could not be created. */
	readonly id: string | undefined;
	/** The container's name in the volume, once it has taken over. */
	readonly holder: string | undefined;
	readonly problem: string | undefined;
}

/**
 * Starts a new container next to `old`, waits for the handover (docs/internals/handover.md), and removes the old one.
 * After a failure, the previous options serve under the previous name. Error: `HANDOVER_FAILED`.
 */
export async function replaceContainer(old: Container, plan: Replacement, deps: Dependencies): Promise<void> {
	const { engine, drainMs, print } = deps;
	const name = old.Name.replace(/^\//, "");
	const oldName = `${name}-old`;
	const before = await engine.readState(old.Id);

	// The name also works as a lock against a second command, because Docker gives it to only one container.
	if ((await engine.inspect(oldName)) !== undefined)
		throw failure(`the container ${oldName} exists; wait for the other change, or remove that container if it is idle`);
	await engine.rename(old.Id, oldName);

	print("Starting a new container");
	const attempt = await takeOver(name, plan.next, before.holder, deps);
	// A change must remain possible while the container has a problem that the change has not caused.
	const isNoWorse = attempt.problem === undefined || attempt.problem === before.problem;

	if (attempt.holder !== undefined && isNoWorse) {
		if (attempt.problem !== undefined) print(`Warning: the container is still unhealthy: ${attempt.problem}`);
		print(`It has taken over. The old container has ${drainMs / 1000} s to finish its connections`);
		return engine.remove(old.Id, drainMs).catch((error: unknown) => {
			throw failure(`the new container serves, but ${oldName} could not be removed: ${errorMessage(error)}`);
		});
	}

	if (attempt.id !== undefined) print(await engine.readLog(attempt.id).catch(errorMessage));
	const outcome = await goBack({ id: old.Id, name, before }, attempt, plan.present, deps).then(
		() => "The previous settings and image are serving",
		(error: unknown) => `Going back failed too: ${errorMessage(error)}. Check ${name} and ${oldName} with docker ps -a`,
	);
	throw failure(`the new container failed: ${attempt.problem}. ${outcome}`);
}

/** Creates and starts a container, and waits until it has taken over and is healthy, or has failed. */
async function takeOver(
	name: string,
	options: ContainerOptions,
	previousHolder: string | undefined,
	{ engine, clock }: Dependencies,
): Promise<Attempt> {
	let id: string | undefined;
	let holder: string | undefined;
	try {
		id = await engine.create(name, options);
		await engine.start(id);

		for (let endMs = clock.monotonicMs() + takeoverMs; ; await pause(pollMs, clock)) {
			const state = await readStateOrError(id, engine);
			const container = await engine.inspect(id);
			const hasExited = !container?.State.Running || container.State.Restarting || container.RestartCount > 0;
			if (hasExited) return { id, holder, problem: "it has exited" };

			if (holder === undefined && state.holder !== undefined && state.holder !== previousHolder) {
				holder = state.holder;
				endMs = clock.monotonicMs() + healthyMs;
			}
			if (holder !== undefined && state.problem === undefined) return { id, holder, problem: undefined };
			if (clock.monotonicMs() > endMs) return { id, holder, problem: state.problem ?? "it has not taken over" };
		}
	} catch (error) {
		return { id, holder, problem: errorMessage(error) };
	}
}

/** Removes the failed container, and resolves once the previous options are serving. */
async function goBack(
	old: { readonly id: string; readonly name: string; readonly before: HandoverState },
	failed: Attempt,
	present: ContainerOptions | undefined,
	deps: Dependencies,
): Promise<void> {
	const { engine, drainMs, clock } = deps;

	// The old container would resume only after the failed one has closed the ports. A copy of it can take them over.
	if (failed.id !== undefined && failed.holder !== undefined && present !== undefined) {
		await engine.rename(failed.id, `${old.name}-failed`);
		const copy = await takeOver(old.name, present, failed.holder, deps);
		if (copy.holder !== undefined && (copy.problem === undefined || copy.problem === old.before.problem)) {
			await Promise.all([engine.remove(failed.id, drainMs), engine.remove(old.id, drainMs)]);
			return;
		}
		if (copy.id !== undefined) await engine.remove(copy.id, drainMs);
	}

	if (failed.id !== undefined) await engine.remove(failed.id, drainMs);
	await engine.rename(old.id, old.name);

	for (const endMs = clock.monotonicMs() + takeoverMs; ; await pause(pollMs, clock)) {
		const { holder, problem } = await readStateOrError(old.id, engine);
		if (holder === old.before.holder && (problem === undefined || problem === old.before.problem)) return;
		if (clock.monotonicMs() > endMs) throw failure(problem ?? "the old container has not resumed");
	}
}

/** `docker exec` fails while a container restarts, which is a state like any other here. */
function readStateOrError(id: string, engine: Dependencies["engine"]): Promise<HandoverState> {
	return engine.readState(id).catch((error: unknown) => ({ holder: undefined, problem: errorMessage(error) }));
}

function failure(message: string): DiscoError {
	return new DiscoError("HANDOVER_FAILED", message);
}
