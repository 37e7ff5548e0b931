import { setMaxListeners } from "node:events";
import { pause } from "../../../lib/env/index.ts";
import { errorMessage } from "../../../lib/errors.ts";
import type { OrderedCertificate } from "../copies.ts";
import { hourMs, minuteMs } from "../order-limits.ts";
import { isNewerThan, parseHostRecord } from "../order-records.ts";
import { storeKeys } from "../store-keys.ts";
import type { ChallengeRecords } from "./challenge-records.ts";
import { FailedDomainChecks } from "./domain-checks.ts";
import { HostWork, type LockTerm, type WorkDependencies } from "./host-work.ts";
import { parseIssuedCertificate } from "./issued.ts";
import { type LastCheck, nextStep, recordRemovalAtMs, type Step, unreportedChecks } from "./schedule.ts";

export interface OrdererDependencies extends WorkDependencies {
	/**
	 * The hosts that need a certificate. A "host" can also be a wildcard, or a domain with its wildcard (see
	 * subjects.ts). The caller mutates this set and then calls `wake`.
	 */
	readonly hosts: ReadonlySet<string>;
	/** For a domain that was given to a service, returns when it was last added. */
	readonly addedAtMs?: ((host: string) => number | undefined) | undefined;
	/** Removes DNS records that DNS-01 challenges have left behind. */
	readonly challenges: Pick<ChallengeRecords, "sweepAtMs" | "sweep">;
	/** Returns the certificate that this balancer has on disk for a host. */
	localCopy(host: string): OrderedCertificate | undefined;
	/** Waits for the cluster-wide lock for ordering certificates. Returns undefined if the signal is aborted first. */
	lock(signal: AbortSignal): Promise<{ readonly lost: AbortSignal; release(): Promise<void> } | undefined>;
	/**
	 * Begins a term, which is the period for which this balancer holds the lock. It makes sure that the ACME account's
	 * key is in the KV store, and returns the operations that use it.
	 */
	beginTerm(signal: AbortSignal): Promise<LockTerm>;
	/** Returns whether the account key of the current term is still the one in the KV store. A rotation replaces it. */
	isAccountCurrent(): boolean;
	/** Called after `problem` has changed. */
	onChange(): void;
}

interface HostEntry {
	readonly work: HostWork;
	readonly addedAtMs: number | undefined;
	check?: LastCheck | undefined;
}

interface Task {
	/**
	 * - `check`: tests whether HTTP requests for the host reach a balancer.
	 * - `order`: orders a certificate for a host that has passed the check, or does not need it.
	 * - `order-unchecked`: orders a certificate even though the check keeps failing, because the CA may still reach the
	 *   host.
	 * - `resume`: continues an order that was started earlier.
	 * - `fetch-renewal-info`: fetches the time at which the CA suggests renewing the certificate.
	 * - `restore`: writes this balancer's copy of a certificate back to the KV store, which has lost it.
	 * - `remove`: deletes the record and certificate of a host or CA that is no longer used.
	 * - `sweep`: removes DNS records that a challenge has left behind.
	 */
	readonly kind: Step["kind"] | "restore" | "remove" | "sweep";
	/** When the task is due. */
	readonly atMs: number;
	/** The host; for `remove` and `sweep`, the KV key of the record. */
	readonly name: string;
}

/**
 * Task priorities. Lower numbers start first, so that renewals and open orders do not wait behind a thousand new hosts.
 */
const priorities = {
	restore: 0,
	resume: 1,
	order: 3,
	check: 3,
	"fetch-renewal-info": 4,
	sweep: 4,
	"order-unchecked": 5,
	remove: 6,
} as const;
/** The priority of an `order` task for a host that already has a certificate. */
const renewalPriority = 2;

/** The most tasks, other than checks, that run at the same time. */
const requestsMax = 4;
/**
 * The most checks that run at the same time. It is enough to check a thousand hosts every 30 seconds, even if they all
 * time out.
 */
const checksMax = 200;
/** How long finished checks wait for the next planning while many others are running. */
const checkBatchMs = 250;
/** The lock is released if no task is due within this time. */
const idleMsMax = minuteMs;
const retryMs = 5_000;
const closeMsMax = 3_000;

/**
 * Schedules and runs the tasks that order and renew the certificates of all hosts. Every balancer has an orderer, but
 * only the one that holds a cluster-wide lock runs tasks. An orderer takes the lock whenever a task is due, and
 * releases it when no task is due within a minute.
 */
export class Orderer {
	readonly #deps: OrdererDependencies;
	readonly #closing = new AbortController();
	/** For each host, the object that carries out its steps, and the result of its last reachability check. */
	readonly #hosts = new Map<string, HostEntry>();
	readonly #failedDomains: FailedDomainChecks;
	readonly #running: Promise<void>;
	#interruptSleep: (() => void) | undefined;
	#problem: string | undefined;

	constructor(deps: OrdererDependencies) {
		this.#deps = deps;
		this.#failedDomains = new FailedDomainChecks(deps);
		this.#running = this.#run();
	}

	/** Why this balancer cannot order certificates. */
	get problem(): string | undefined {
		return this.#problem;
	}

	/** Makes the orderer re-examine the hosts and their records. */
	wake(): void {
		this.#interruptSleep?.();
	}

	/**
	 * Stops the orderer. It waits only briefly for running tasks. Abandoning them is safe, because the lock expires by
	 * itself and another balancer can resume the open orders.
	 */
	async close(): Promise<void> {
		const cancelTimeout = new AbortController();
		this.#closing.abort();
		await Promise.race([this.#running, pause(closeMsMax, this.#deps.clock, cancelTimeout.signal)]);
		cancelTimeout.abort();
	}

	async #run(): Promise<void> {
		const { clock, log } = this.#deps;
		const { signal } = this.#closing;

		while (!signal.aborted) {
			const dueMs = earliestDueMs(this.#planTasks());
			if (dueMs > clock.nowMs()) {
				this.#setProblem(undefined);
				await this.#sleep(dueMs, signal);
				continue;
			}

			try {
				await this.#runTerm();
			} catch (error) {
				if (signal.aborted) return;
				const problem = `cannot order certificates: ${errorMessage(error)}`;
				if (problem !== this.#problem) log.error(problem);
				this.#setProblem(problem);
				await pause(retryMs, clock, signal);
			}
		}
	}

	#setProblem(problem: string | undefined): void {
		if (problem === this.#problem) return;
		this.#problem = problem;
		this.#deps.onChange();
	}

	/** Acquires the lock, runs tasks until the term ends, and releases the lock. */
	async #runTerm(): Promise<void> {
		const { signal } = this.#closing;
		// If this attempt does not fail soon, clear the problem from the previous attempt. Otherwise an outdated problem
		// would be shown for as long as we wait for the lock or hold it.
		const clearProblemTimer = this.#deps.clock.after(retryMs, () => this.#setProblem(undefined));

		try {
			const lock = await this.#deps.lock(signal);
			if (lock === undefined) return;

			// The term ends when the orderer is closed, the lock is lost, or a task throws. Every running task listens to
			// this signal, so lift Node's limit on listeners.
			const termEnd = new AbortController();
			const endTerm = () => termEnd.abort(new Error("the lock was lost"));
			setMaxListeners(0, termEnd.signal);
			for (const each of [signal, lock.lost]) each.addEventListener("abort", endTerm);

			try {
				if (!signal.aborted) await this.#runTasks(await this.#deps.beginTerm(termEnd.signal), termEnd);
			} finally {
				endTerm();
				signal.removeEventListener("abort", endTerm);
				await lock.release();
			}
		} finally {
			clearProblemTimer.cancel();
		}
	}

	/**
	 * Runs due tasks while this balancer holds the lock. Returns once it is idle, or once the account key has been
	 * replaced, which requires a new term. Throws if the term is aborted.
	 */
	async #runTasks(term: LockTerm, termEnd: AbortController): Promise<void> {
		const { clock } = this.#deps;
		const runningJobs = new Map<string, Promise<void>>();
		const runningCounts = { checks: 0, requests: 0 };

		while (!termEnd.signal.aborted) {
			const nowMs = clock.nowMs();
			const tasks = this.#planTasks().filter(({ name }) => !runningJobs.has(name));
			const isIdle = earliestDueMs(tasks) > nowMs + idleMsMax;
			if (runningJobs.size === 0 && (isIdle || !this.#deps.isAccountCurrent())) return;

			const dueTasks = this.#sortByPriority(tasks.filter(({ atMs }) => atMs <= nowMs));
			for (const task of dueTasks) {
				const pool = task.kind === "check" ? "checks" : "requests";
				const poolSize = pool === "checks" ? checksMax : requestsMax;
				if (runningCounts[pool] >= poolSize || !this.#deps.isAccountCurrent()) continue;

				runningCounts[pool]++;
				const job = this.#runTask(task, term)
					.catch((error: unknown) => termEnd.abort(error))
					.finally(() => {
						runningCounts[pool]--;
						runningJobs.delete(task.name);
						this.wake();
					});
				runningJobs.set(task.name, job);
			}

			await this.#sleep(earliestDueMs(tasks.filter(({ atMs }) => atMs > nowMs)), termEnd.signal);
			// Planning looks at every host, so it waits for more of the running checks to finish.
			if (runningCounts.checks > requestsMax) await pause(checkBatchMs, clock, termEnd.signal);
		}

		await Promise.all(runningJobs.values());
		throw termEnd.signal.reason;
	}

	/**
	 * Sleeps until `untilMs` or until `wake` is called. The wall clock can jump, so it never sleeps longer than an hour.
	 */
	async #sleep(untilMs: number, signal: AbortSignal): Promise<void> {
		const { clock } = this.#deps;
		const woken = new AbortController();
		const wake = () => woken.abort(null);
		this.#interruptSleep = wake;
		signal.addEventListener("abort", wake);

		if (!signal.aborted) await pause(Math.min(untilMs - clock.nowMs(), hourMs), clock, woken.signal);
		signal.removeEventListener("abort", wake);
	}

	#ensureHostEntry(host: string): HostEntry {
		const known = this.#hosts.get(host);
		const addedAtMs = this.#deps.addedAtMs?.(host);
		if (known !== undefined && known.addedAtMs === addedAtMs) return known;

		// A domain that is added again loses its last check, so that the next one is due at once.
		const entry = { work: known?.work ?? new HostWork(host, this.#deps), addedAtMs };
		this.#hosts.set(host, entry);
		return entry;
	}

	#nextTask(host: string): Task {
		const { clock, caHash } = this.#deps;
		const { work, check, addedAtMs } = this.#ensureHostEntry(host);
		const state = work.state();
		const copy = this.#deps.localCopy(host);
		const nowMs = clock.nowMs();

		// A local copy that is newer than the stored certificate means that the agent has lost data.
		const isCopyNewer = isNewerThan(copy, state.record.certificate, caHash);
		const isCopyValid = nowMs < (copy?.notAfterMs ?? 0);
		if (isCopyNewer && isCopyValid) return { kind: "restore", atMs: 0, name: host };

		const { kind, atMs } = nextStep(state, check, nowMs, addedAtMs);
		return { kind, atMs: Math.max(atMs, work.pausedUntilMs), name: host };
	}

	/** Returns the next task of each host, and the cleanup tasks. The list includes tasks that are not due yet. */
	#planTasks(): Task[] {
		const { hosts, records, caHash, challenges } = this.#deps;
		for (const host of this.#hosts.keys()) if (!hosts.has(host)) this.#hosts.delete(host);
		const tasks = [...hosts].map((host) => this.#nextTask(host));

		for (const key of records.keys()) {
			if (key.startsWith(storeKeys.challenges)) {
				tasks.push({ kind: "sweep", atMs: challenges.sweepAtMs(key), name: key });
			} else if (key.startsWith(storeKeys.hosts)) {
				const [host = "", recordCaHash] = key.slice(storeKeys.hosts.length).split("/");
				const isInUse = recordCaHash === caHash && hosts.has(host);
				if (!isInUse)
					tasks.push({ kind: "remove", atMs: recordRemovalAtMs(parseHostRecord(records.get(key))), name: key });
			}
		}

		return tasks;
	}

	#sortByPriority(tasks: readonly Task[]): readonly Task[] {
		const computePriority = ({ kind, name }: Task) => {
			const isRenewal = kind === "order" && this.#ensureHostEntry(name).work.state().record.certificate !== undefined;
			return isRenewal ? renewalPriority : priorities[kind];
		};

		const prioritized = tasks.map((task) => ({ task, priority: computePriority(task) }));
		return prioritized
			.sort((one, other) => one.priority - other.priority || one.task.atMs - other.task.atMs)
			.map(({ task }) => task);
	}

	async #runTask({ kind, name }: Task, term: LockTerm): Promise<void> {
		const { clock } = this.#deps;
		if (kind === "remove") return this.#removeHostRecord(name);
		if (kind === "sweep") return this.#deps.challenges.sweep(name);

		const entry = this.#ensureHostEntry(name);
		// Each step calls this after rereading the records, because another balancer may have done the task already.
		const isDue = () => {
			const task = this.#nextTask(name);
			return task.kind === kind && task.atMs <= clock.nowMs() && !term.signal.aborted;
		};

		switch (kind) {
			case "check": {
				const atMs = clock.nowMs();
				const problem = await term.check(name);
				term.signal.throwIfAborted();

				// The first few failures are not reported, because the balancers may still be adding the host.
				const failures = problem === undefined ? 0 : (entry.check?.failures ?? 0) + 1;
				if (problem !== undefined && entry.addedAtMs !== undefined) {
					const isKnownToFail = entry.work.state().record.checkProblem !== undefined;
					if (failures > unreportedChecks || isKnownToFail) await this.#failedDomains.record(name, problem);
				} else if (failures === 0 || failures > unreportedChecks) await entry.work.recordCheck(problem);
				entry.check = { atMs, failures };
				return;
			}
			case "order": {
				const isChecked = true;
				await entry.work.order(term, isChecked, isDue);

				// If the order or the DNS provider has failed, check the host again before the next attempt.
				const hasFailed = entry.work.state().record.failures !== undefined || entry.work.pausedUntilMs > 0;
				if (hasFailed) entry.check = undefined;
				return;
			}
			case "order-unchecked": {
				const isChecked = false;
				return entry.work.order(term, isChecked, isDue);
			}
			case "resume":
				return entry.work.resume(term, isDue);
			case "fetch-renewal-info":
				return entry.work.fetchRenewalInfo(term, isDue);
			case "restore":
				await entry.work.store(parseIssuedCertificate(name, this.#deps.localCopy(name)?.pem ?? ""), isDue);
		}
	}

	/** Deletes a host's record and its certificate, unless the record has changed and is no longer due for removal. */
	async #removeHostRecord(key: string): Promise<void> {
		const { records, clock } = this.#deps;
		const [host = "", caHash = ""] = key.slice(storeKeys.hosts.length).split("/");
		const changes = { [key]: undefined, [storeKeys.certificate(host, caHash)]: undefined };
		const isDue = () =>
			records.get(key) !== undefined && recordRemovalAtMs(parseHostRecord(records.get(key))) <= clock.nowMs();
		await records.update([key], () => (isDue() ? changes : undefined));
	}
}

function earliestDueMs(tasks: readonly Task[]): number {
	return tasks.reduce((soonestMs, { atMs }) => Math.min(soonestMs, atMs), Number.POSITIVE_INFINITY);
}
