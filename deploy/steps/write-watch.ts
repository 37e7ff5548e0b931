/**
 * Asks the files whether a new version has changed its data, so that no rule has to guess what kind of program it is.
 */
import type { Writes } from "../adapters/write-search.ts";
import { type Context, pollTicks, withoutAbortSignal } from "../context.ts";
import { type Container, instancesOf, isInFirstRun, isUnstarted } from "../plan/container.ts";
import { keepsWrittenData, startsNewImageOnData } from "../plan/keep-rule.ts";
import { progressMs } from "../plan/log-progress.ts";
import { selectReadings } from "../plan/readings.ts";
import { readBalancers } from "./balancers.ts";
import { isListening } from "./commands.ts";
import { readContainers, type Target } from "./target.ts";

const searchMsMax = 20_000;
/**
 * A program gets this long after its start for its first write. An earlier stop could meet the start of a conversion.
 */
const firstWriteMs = 10_000;
/** Each search starts a container, so a version that must keep running is not examined again for this long. */
const repeatMs = 5_000;
/** Older versions of Docker record the time of a start only after the program has begun to run. */
const startLagMs = 100;

/** Follows the writes of one service on one host. */
export class WriteWatch {
	/** Whether a search has ever shown that the new version must keep running. */
	hasSeenConversion = false;
	readonly #target: Target;
	readonly #context: Context;
	#firstStartMs = Number.POSITIVE_INFINITY;
	#keepsRunningUntilMs = Number.NEGATIVE_INFINITY;
	#hasWarned = false;

	constructor(target: Target, context: Context) {
		this.#target = target;
		this.#context = withoutAbortSignal(context);
	}

	/** Remembers when the new version first ran, because Docker reports only a container's latest start. */
	track(containers: readonly Container[]): void {
		const started = containers.filter((container) => !isUnstarted(container));
		this.#firstStartMs = Math.min(this.#firstStartMs, ...started.map(findStartMs));
	}

	/** Returns a time before the new version's first write. */
	findFirstRunMs(containers: readonly Container[]): number {
		return (
			Math.min(this.#firstStartMs, ...containers.filter((each) => !isUnstarted(each)).map(findStartMs)) - startLagMs
		);
	}

	/**
	 * Searches for anything in the writable mounts that has changed since the containers first ran, or since `sinceMs`.
	 */
	async find(containers: readonly Container[], { sinceMs = 0, limitMs = searchMsMax } = {}): Promise<Writes> {
		const { engine, disco } = this.#target.host;

		for (const container of containers.filter((each) => !isUnstarted(each))) {
			if (disco === undefined) return "unknown";

			const writes = await engine.findWrites(container, {
				image: disco.Image,
				sinceMs: Math.max(this.findFirstRunMs([container]), sinceMs),
				limitMs,
			});
			if (writes !== "unwritten") return writes;
		}
		return "unwritten";
	}

	/** Like `find`, but an unknown result counts as a write, and causes one warning. */
	async hasWritten(containers: readonly Container[], sinceMs = 0): Promise<boolean> {
		const writes = await this.find(containers, { sinceMs });
		if (writes !== "unknown" || this.#hasWarned) return writes !== "unwritten";

		const { service, onHost, host } = this.#target;
		const reason = host.disco === undefined ? "needs disco-edge or disco-all" : "has failed or taken too long";
		this.#context.output.warn(
			`assuming that ${service.name}${onHost} has written to its data, because the search for changed files ${reason}`,
		);
		this.#hasWarned = true;
		return true;
	}

	/**
	 * Returns whether a stop could interrupt a conversion. That holds once a container has written. A service that goes
	 * back even then, such as one with an HTTP route, is protected only while it does not listen and keeps writing.
	 */
	async mustKeepRunning(containers: readonly Container[]): Promise<boolean> {
		const { clock } = this.#context;
		const running = containers.filter(isInFirstRun);
		if (!startsNewImageOnData(this.#target) || running.length === 0) return false;

		await this.awaitFirstWrite(running);
		const suspects = keepsWrittenData(this.#target) ? running : await this.#listUnlistening(running);
		if (suspects.length === 0) return false;
		if (clock.monotonicMs() < this.#keepsRunningUntilMs) return true;

		const sinceMs = keepsWrittenData(this.#target) ? 0 : (await this.#target.host.engine.nowMs()) - progressMs;
		if (!(await this.hasWritten(suspects, sinceMs))) return false;

		this.#keepsRunningUntilMs = clock.monotonicMs() + repeatMs;
		this.hasSeenConversion = true;
		return true;
	}

	/** Waits until each of these containers listens, has stopped, or has had the time for its first write. */
	async awaitFirstWrite(containers: readonly Container[]): Promise<void> {
		for await (const elapsedMs of pollTicks(this.#context, 1_000)) {
			const nowMs = await this.#target.host.engine.nowMs();
			const young = containers.filter((each) => nowMs - findStartMs(each) < firstWriteMs);
			if (elapsedMs > firstWriteMs || (await this.#listUnlistening(young)).length === 0) return;
		}
	}

	/** Returns those of the containers that are still in their first run, and are not known to listen. */
	async #listUnlistening(containers: readonly Container[]): Promise<readonly Container[]> {
		const unlistening: Container[] = [];
		for (const present of (await readContainers(this.#target)).filter(isInFirstRun)) {
			const isSelected = containers.some(({ Id }) => Id === present.Id);
			if (isSelected && (await this.listens(present)) !== true) unlistening.push(present);
		}
		return unlistening;
	}

	/**
	 * Returns whether a container listens, or undefined if that is unknown. The balancers know it for a route, even if
	 * the image has no tools, or the program binds to a single address.
	 */
	async listens(container: Container): Promise<boolean | undefined> {
		const { engine, agent, node } = this.#target.host;
		const hasOpenPort = await isListening(engine, container, this.#context);
		if (hasOpenPort === true || !this.#target.hasRoute) return hasOpenPort;

		const instances = instancesOf([container], await agent.instances());
		const [services, ids] = [instances.map(({ service }) => service), instances.map(({ id }) => id)];
		const view = await readBalancers(agent, services);
		return view.isComplete && selectReadings(view.readings, node, ids).some(({ Reachable }) => Reachable === true);
	}
}

/** Returns a time that is not after the container's first run. After a restart, only its creation is known to be. */
function findStartMs({ RestartCount, State, Created }: Container): number {
	return Date.parse((RestartCount === 0 ? State.StartedAt : Created) ?? "") || 0;
}
