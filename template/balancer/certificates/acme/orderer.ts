import { setMaxListeners } from "node:events";
import { pause } from "../../../../lib/env/index.ts";
import { errorMessage } from "../../../../lib/errors.ts";
import type { OrderedCertificate } from "../copies.ts";
import { hourMs, minuteMs } from "../order-limits.ts";
import { isNewerThan, parseHostRecord } from "../order-records.ts";
import { storeKeys } from "../store-keys.ts";
import type { ChallengeRecords } from "./challenge-records.ts";
import { HostWork, type LockTerm, type WorkDependencies } from "./host-work.ts";
import { parseIssuedCertificate } from "./issued.ts";
import { type LastCheck, nextStep, removalMs, type Step, unreportedChecks } from "./schedule.ts";

export interface OrdererDependencies extends WorkDependencies {
	/** The wanted subjects (see subjects.ts). The owner mutates this set and then calls `wake`. */
	readonly hosts: ReadonlySet<string>;
	readonly challenges: Pick<ChallengeRecords, "removalMs" | "sweep">;
	copyOf(host: string): OrderedCertificate | undefined;
	/** Waits for the lock. Returns undefined if the signal is aborted first. */
	lock(signal: AbortSignal): Promise<{ readonly lost: AbortSignal; release(): Promise<void> } | undefined>;
	/** Makes sure that the account is stored, and connects to the CA. */
	begin(signal: AbortSignal): Promise<LockTerm>;
	/** Returns whether the account that `begin` used is still stored. */
	hasAccount(): boolean;
	/** Called after `problem` has changed. */
	onChange(): void;
}

interface Task {
	readonly kind: Step["kind"] | "restore" | "remove" | "sweep";
	readonly atMs: number;
	/** A host, or the key of a record that is to be removed. */
	readonly name: string;
}

/**
 * Task priorities. Lower numbers start first, so that renewals and open orders do not wait behind a thousand new hosts.
 */
const ranks = { restore: 0, resume: 1, order: 3, check: 3, ask: 4, sweep: 4, unchecked: 5, remove: 6 } as const;
const renewalRank = 2;
const requestsMax = 4;
/** High enough to check a thousand hosts every 30 seconds, even if they all time out. */
const checksMax = 200;
const idleMsMax = minuteMs;
const retryMs = 5_000;
const closeMsMax = 3_000;

/**
 * Runs the ordering steps for all hosts. It takes the lock whenever a step is due, and releases it when no step is due
 * within a minute.
 */
export class Orderer {
	readonly #deps: OrdererDependencies;
	readonly #closing = new AbortController();
	readonly #hosts = new Map<string, { readonly work: HostWork; check?: LastCheck | undefined }>();
	readonly #running: Promise<void>;
	#wake: (() => void) | undefined;
	#problem: string | undefined;

	constructor(deps: OrdererDependencies) {
		this.#deps = deps;
		this.#running = this.#run();
	}

	/** Why this balancer cannot order certificates. */
	get problem(): string | undefined {
		return this.#problem;
	}

	/** Makes the orderer re-examine the hosts and their records. */
	wake(): void {
		this.#wake?.();
	}

	/**
	 * Stops the orderer. It waits only briefly for the agent and the DNS command, because the lock expires by itself and
	 * open orders are stored.
	 */
	async close(): Promise<void> {
		const ended = new AbortController();
		this.#closing.abort();
		await Promise.race([this.#running, pause(closeMsMax, this.#deps.clock, ended.signal)]);
		ended.abort();
	}

	async #run(): Promise<void> {
		const { clock, log } = this.#deps;
		const { signal } = this.#closing;

		while (!signal.aborted) {
			const dueMs = earliest(this.#tasks());
			if (dueMs > clock.nowMs()) {
				this.#report(undefined);
				await this.#sleep(dueMs, signal);
				continue;
			}

			try {
				await this.#withLock();
			} catch (error) {
				if (signal.aborted) return;
				const problem = `cannot order certificates: ${errorMessage(error)}`;
				if (problem !== this.#problem) log.error(problem);
				this.#report(problem);
				await pause(retryMs, clock, signal);
			}
		}
	}

	#report(problem: string | undefined): void {
		if (problem === this.#problem) return;
		this.#problem = problem;
		this.#deps.onChange();
	}

	async #withLock(): Promise<void> {
		const { signal } = this.#closing;
		// Waiting for the lock can take a long time, so clear the previous problem, which may no longer apply.
		const clearProblemTimer = this.#deps.clock.after(retryMs, () => this.#report(undefined));

		try {
			const lock = await this.#deps.lock(signal);
			if (lock === undefined) return;

			const ended = new AbortController();
			const end = () => ended.abort(new Error("the lock was lost"));
			setMaxListeners(0, ended.signal);
			for (const each of [signal, lock.lost]) each.addEventListener("abort", end);

			try {
				if (!signal.aborted) await this.#runTasks(await this.#deps.begin(ended.signal), ended);
			} finally {
				end();
				signal.removeEventListener("abort", end);
				await lock.release();
			}
		} finally {
			clearProblemTimer.cancel();
		}
	}

	/** Runs due tasks while this balancer holds the lock. Returns once it is idle or the account is no longer stored. */
	async #runTasks(term: LockTerm, ended: AbortController): Promise<void> {
		const { clock } = this.#deps;
		const jobs = new Map<string, Promise<void>>();
		const counts = { checks: 0, requests: 0 };

		while (!ended.signal.aborted) {
			const nowMs = clock.nowMs();
			const tasks = this.#tasks().filter(({ name }) => !jobs.has(name));
			if (jobs.size === 0 && (earliest(tasks) > nowMs + idleMsMax || !this.#deps.hasAccount())) return;

			for (const task of this.#sortByPriority(tasks.filter(({ atMs }) => atMs <= nowMs))) {
				const lane = task.kind === "check" ? "checks" : "requests";
				if (counts[lane] >= (lane === "checks" ? checksMax : requestsMax) || !this.#deps.hasAccount()) continue;
				counts[lane]++;
				const job = this.#runTask(task, term).catch((error: unknown) => ended.abort(error));
				jobs.set(
					task.name,
					job.finally(() => {
						counts[lane]--;
						jobs.delete(task.name);
						this.wake();
					}),
				);
			}

			await this.#sleep(earliest(tasks.filter(({ atMs }) => atMs > nowMs)), ended.signal);
		}

		await Promise.all(jobs.values());
		throw ended.signal.reason;
	}

	/**
	 * Sleeps until `untilMs` or until `wake` is called. The wall clock can jump, so it never sleeps longer than an hour.
	 */
	async #sleep(untilMs: number, signal: AbortSignal): Promise<void> {
		const { clock } = this.#deps;
		const woken = new AbortController();
		const wake = () => woken.abort(null);
		this.#wake = wake;
		signal.addEventListener("abort", wake);

		if (!signal.aborted) await pause(Math.min(untilMs - clock.nowMs(), hourMs), clock, woken.signal);
		signal.removeEventListener("abort", wake);
	}

	#entry(host: string) {
		const entry = this.#hosts.get(host) ?? { work: new HostWork(host, this.#deps) };
		this.#hosts.set(host, entry);
		return entry;
	}

	#nextTask(host: string): Task {
		const { clock, authority } = this.#deps;
		const { work, check } = this.#entry(host);
		const state = work.state();
		const copy = this.#deps.copyOf(host);
		const nowMs = clock.nowMs();

		if (isNewerThan(copy, state.record.certificate, authority) && nowMs < (copy?.notAfterMs ?? 0)) {
			return { kind: "restore", atMs: 0, name: host };
		}

		const { kind, atMs } = nextStep(state, check, nowMs);
		return { kind, atMs: Math.max(atMs, work.pausedUntilMs), name: host };
	}

	#tasks(): Task[] {
		const { hosts, records, authority, challenges } = this.#deps;
		for (const host of this.#hosts.keys()) if (!hosts.has(host)) this.#hosts.delete(host);
		const tasks = [...hosts].map((host) => this.#nextTask(host));

		for (const key of records.keys()) {
			if (key.startsWith(storeKeys.challenges))
				tasks.push({ kind: "sweep", atMs: challenges.removalMs(key), name: key });
			if (!key.startsWith(storeKeys.hosts)) continue;
			const [host = "", caHash] = key.slice(storeKeys.hosts.length).split("/");
			if (caHash !== authority || !hosts.has(host))
				tasks.push({ kind: "remove", atMs: removalMs(parseHostRecord(records.get(key))), name: key });
		}

		return tasks;
	}

	#sortByPriority(tasks: readonly Task[]): readonly Task[] {
		const computeRank = ({ kind, name }: Task) =>
			kind === "order" && this.#entry(name).work.state().record.certificate !== undefined ? renewalRank : ranks[kind];
		const ranked = tasks.map((task) => ({ task, rank: computeRank(task) }));
		return ranked
			.sort((one, other) => one.rank - other.rank || one.task.atMs - other.task.atMs)
			.map(({ task }) => task);
	}

	async #runTask({ kind, name }: Task, term: LockTerm): Promise<void> {
		const { clock } = this.#deps;
		if (kind === "remove") return this.#remove(name);
		if (kind === "sweep") return this.#deps.challenges.sweep(name);

		const entry = this.#entry(name);
		const isDue = () => {
			const task = this.#nextTask(name);
			return task.kind === kind && task.atMs <= clock.nowMs() && !term.signal.aborted;
		};

		switch (kind) {
			case "check": {
				const atMs = clock.nowMs();
				const problem = await term.check(name);
				term.signal.throwIfAborted();
				const failures = problem === undefined ? 0 : (entry.check?.failures ?? 0) + 1;
				if (failures === 0 || failures > unreportedChecks) await entry.work.recordCheck(problem);
				entry.check = { atMs, failures };
				return;
			}
			case "order":
				await entry.work.order(term, true, isDue);
				if (entry.work.state().record.failures !== undefined || entry.work.pausedUntilMs > 0) entry.check = undefined;
				return;
			case "unchecked":
				return entry.work.order(term, false, isDue);
			case "resume":
				return entry.work.resume(term, isDue);
			case "ask":
				return entry.work.ask(term, isDue);
			case "restore":
				await entry.work.store(parseIssuedCertificate(name, this.#deps.copyOf(name)?.pem ?? ""), isDue);
		}
	}

	async #remove(key: string): Promise<void> {
		const { records, clock } = this.#deps;
		const [host = "", ca = ""] = key.slice(storeKeys.hosts.length).split("/");
		const changes = { [key]: undefined, [storeKeys.certificate(host, ca)]: undefined };
		const isDue = () => records.get(key) !== undefined && removalMs(parseHostRecord(records.get(key))) <= clock.nowMs();
		await records.update([key], () => (isDue() ? changes : undefined));
	}
}

function earliest(tasks: readonly Task[]): number {
	return tasks.reduce((soonestMs, { atMs }) => Math.min(soonestMs, atMs), Number.POSITIVE_INFINITY);
}
