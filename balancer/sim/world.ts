import type { Random } from "../../lib/env/index.ts";
import { between, FakeClock, fakeRandom } from "../../lib/env/testing/index.ts";
import { edgeBalancerDir } from "../../protocol/routes/local-routes.ts";
import type { Excuse } from "../../test/support/excuses.ts";
import { routePaths } from "../proxy/files.ts";
import type { Disk } from "./model/disk.ts";
import { Host } from "./model/host.ts";

export const paths = routePaths(edgeBalancerDir);

/** The clock, the random source and the machine for one run. */
export class World {
	readonly clock = new FakeClock();
	readonly random: Random;
	readonly disk: Disk = { config: "", map: new Map(), certificates: new Map() };
	readonly host: Host;
	/** The longest normal delay of a command or reply, and the fraction of replies that are late, cut off or missing. */
	readonly latencyMs: number;
	faultRate = 0;
	/** HAProxy rejects every file until this time. */
	refusesUntilMs = 0;
	/** How many fence commands are waiting for a reply that never comes, and when the last one ended. */
	readonly #silences = { open: 0, endedMs: 0 };
	/** A failure keeps the balancer from doing its job until this time. */
	disturbedUntilMs = 0;
	/** The first broken invariant. */
	violation: string | undefined;
	readonly excuses: Excuse[] = [];
	readonly trace: ((line: string) => void) | undefined;
	readonly hasLeases: boolean;

	constructor(seed: number, trace?: (line: string) => void, hasLeases = false) {
		this.hasLeases = hasLeases;
		this.random = fakeRandom(seed);
		this.trace = trace && ((line) => trace(`${String(this.nowMs).padStart(6)} ${line}`));
		this.latencyMs = this.pick([1, 1, 10, 40]);

		const limitsMs = { exec: 40, read: 40, load: this.pick([50, 400, 1_500]) };
		this.host = new Host({
			clock: this.clock,
			disk: this.disk,
			paths,
			durationMs: (step) => this.between(1, limitsMs[step]),
			refusesFile: () => this.nowMs < this.refusesUntilMs,
		});
	}

	get nowMs(): number {
		return this.clock.monotonicMs();
	}

	between(low: number, high: number): number {
		return between(this.random, low, high);
	}

	chance(share: number): boolean {
		return this.random.next() < share;
	}

	pick<Item>(items: readonly Item[]): Item {
		return items[this.between(0, items.length - 1)] as Item;
	}

	sleep(lowMs: number, highMs = lowMs): Promise<void> {
		return new Promise((resolve) => this.clock.after(this.between(lowMs, highMs), resolve));
	}

	/** Keeps a request open in the listening worker. Returns a function that reports whether it is still open. */
	download(forMs: number): () => boolean {
		const worker = this.host.workers.find(({ isListening }) => isListening);
		const stream = { backend: "download" };
		worker?.streams.add(stream);

		this.clock.after(forMs, () => {
			worker?.streams.delete(stream);
			this.host.reap();
		});
		return () => worker?.streams.has(stream) === true;
	}

	disturb(forMs: number): void {
		this.disturbedUntilMs = Math.max(this.disturbedUntilMs, this.nowMs + forMs);
	}

	/** Records a faulty reply. Returns the function to call when its client has given up on it. */
	faultBegins(isForFence: boolean): () => void {
		// The balancer waits this long for a reply.
		if (!isForFence) this.disturb(10_000);
		else this.#silences.open++;

		return () => {
			if (!isForFence) return;
			this.#silences.open--;
			this.#silences.endedMs = this.nowMs;
		};
	}

	/** The time until which faulty replies have kept PID 1 from changing HAProxy. */
	get silentUntilMs(): number {
		return this.#silences.open > 0 ? this.nowMs : this.#silences.endedMs;
	}

	excuse(excuse: Excuse, violation: string): void {
		this.trace?.(`EXCUSED (${excuse}) ${violation}`);
		this.excuses.push(excuse);
	}

	fail(violation: string): void {
		this.trace?.(`VIOLATION ${violation}`);
		this.violation ??= violation;
	}

	/** Runs a task in the background. An exception ends the run, just as it would crash the real process. */
	start(task: Promise<unknown>): void {
		task.catch((error: unknown) => this.fail(`unexpected ${String(error)}`));
	}
}
